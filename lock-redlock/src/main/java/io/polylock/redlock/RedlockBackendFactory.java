// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Opens the URLs of quorums.
 *
 * <ul>
 *   <li>{@code redlock://[[user]:password@]host[:port],host[:port],host[:port][/database][?options]} for Redis servers, and
 *       {@code redlocks://…} for Redis servers with TLS. Options that are not in the list below apply to each server.
 *   <li>{@code redlock:<url>;<url>;<url>[;option=value]} for any stores.
 * </ul>
 *
 * <p>Options of the quorum: {@code tokens}, fenced or unfenced; {@code nodeDeadline}, {@code maxTtl} and {@code maxSkew} in ms.
 * {@link RedlockOptions} explains them. Thread-safe.
 */
public final class RedlockBackendFactory implements LockBackendFactory {

    /** For {@link java.util.ServiceLoader}. */
    public RedlockBackendFactory() {}

    @Override
    public Set<String> schemes() {
        return RedlockUrl.SCHEMES.keySet();
    }

    @Override
    public LockBackend open(BackendUrl url) {
        RedlockUrl parsed = RedlockUrl.parse(url);
        List<LockBackend> nodes = new ArrayList<>();

        try {
            parsed.nodes().forEach(node -> nodes.add(LockBackend.open(node)));
            return RedlockBackend.of(nodes, parsed.options());
        } catch (RuntimeException | Error e) {
            nodes.forEach(LockBackend::close);
            throw e;
        }
    }
}

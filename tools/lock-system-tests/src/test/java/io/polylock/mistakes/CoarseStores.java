// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.servers.LocalServer;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/** Starts the stores that count in whole seconds. {@code .ci/run search} installs them. */
final class CoarseStores {

    private CoarseStores() {}

    static LocalServer etcd() {
        String home = Objects.requireNonNull(
                System.getenv("POLYLOCK_ETCD_HOME"), "set POLYLOCK_ETCD_HOME to the directory above bin/etcd");
        return LocalServer.start(
                (port, directory) -> List.of(
                        home + "/bin/etcd",
                        "--data-dir=" + directory.resolve("data"),
                        "--listen-client-urls=http://127.0.0.1:" + port,
                        "--advertise-client-urls=http://127.0.0.1:" + port,
                        "--listen-peer-urls=http://127.0.0.1:0",
                        "--unsafe-no-fsync"),
                port -> grants(Design.ETCD_LEASES, port));
    }

    /** The user counts only for root, as which memcached does not run. */
    static LocalServer memcached() {
        return LocalServer.start(
                (port, _) -> List.of(
                        "memcached",
                        "--user=nobody",
                        "--listen=127.0.0.1",
                        "--port=" + port,
                        "--conn-limit=4000",
                        "-M"),
                port -> grants(Design.MEMCACHED_CAS, port));
    }

    private static boolean grants(Design design, int port) {
        Duration second = Duration.ofSeconds(1);
        try (LockBackend backend = new PlainBackend(design, port)) {
            var _ = backend.tryAcquire(new LockRequest(
                    new LockName("ready/" + UUID.randomUUID()), OwnerToken.random(), "", second, second));
            return true;
        } catch (RuntimeException notYet) {
            return false;
        }
    }
}

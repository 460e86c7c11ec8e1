// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.round;

import io.polylock.LockBackendException;
import io.polylock.redlock.internal.node.QuorumNode;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The state of a {@link Round}. The round does not change it after its end.
 *
 * @param requests the requests that were sent; their futures also get the answers that come too late
 * @param received the answers that came in time
 * @param failures the nodes without an answer, each with its last failure
 */
public record Answers<T>(
        Map<QuorumNode, CompletableFuture<T>> requests,
        Map<QuorumNode, T> received,
        Map<QuorumNode, LockBackendException> failures) {

    public int count(T answer) {
        return Collections.frequency(received.values(), answer);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

/**
 * The work of a store.
 *
 * @param requests the scripts or statements that it has run
 * @param micros the time that they took
 */
record ServerUsage(long requests, long micros) {

    ServerUsage since(ServerUsage before) {
        return new ServerUsage(requests - before.requests, micros - before.micros);
    }
}

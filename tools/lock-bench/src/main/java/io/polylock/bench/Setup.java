// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.io.IOException;
import java.util.Optional;

/**
 * A candidate with its store and its JVM.
 *
 * @param delayedUrl reaches the store through a {@link DelayProxy}
 */
record Setup(Candidate candidate, RunningStore store, String delayedUrl, ClientProcess client)
        implements AutoCloseable {

    /** Starts the JVM, and a store for this candidate alone unless a URL is given. */
    static Setup start(Candidate candidate, Optional<String> url, DelayProxy proxy, Plan plan) throws IOException {
        RunningStore store = candidate.store().open(url);
        try {
            String delayedUrl = proxy.route(store.url(), candidate.store().defaultPort());
            return new Setup(candidate, store, delayedUrl, new ClientProcess(candidate, plan.jvmOptions()));
        } catch (IOException | RuntimeException e) {
            store.close();
            throw e;
        }
    }

    @Override
    public void close() {
        client.close();
        store.close();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

/** A store that runs and can be measured. */
interface RunningStore extends AutoCloseable {

    /** The URL for the candidates. */
    String url();

    /** The work so far, without that for this method. */
    ServerUsage usage();

    /** Stops the store if it was started for the benchmark. */
    @Override
    void close();
}

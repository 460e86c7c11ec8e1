// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.time.Duration;

/** The operations on a server process that differ between stores. Its {@link Supervisor} has the others. */
interface ServerProcess {

    Supervisor supervisor();

    /** Returns true if this process answers on its port. */
    boolean isReady();

    /** How long all attempts to start the server may take together. */
    default Duration startLimit() {
        return Duration.ofSeconds(10);
    }

    /** Stops the server (SIGSTOP), and returns when it is stopped. */
    void pause();

    /** Continues the server (SIGCONT), and returns when it runs. */
    void resume();

    /** Kills the process, and returns when it has ended. Its directory stays. */
    void kill();
}

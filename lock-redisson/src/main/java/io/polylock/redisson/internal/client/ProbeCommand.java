// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

/** The commands that a server or a proxy may refuse although it runs scripts. Each changes nothing, and is answered at once. */
public enum ProbeCommand {
    INFO,
    WAIT;

    Object[] arguments() {
        return this == WAIT ? new Object[] {0, 1} : new Object[0];
    }
}

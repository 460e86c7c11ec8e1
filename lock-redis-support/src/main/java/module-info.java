// SPDX-License-Identifier: Apache-2.0
/** The scripts, hash slots and error messages that both Redis backends use. Nothing here is for applications. */
module io.polylock.redissupport {
    requires transitive io.polylock;
    requires transitive io.polylock.engine;
    requires static org.jspecify;

    exports io.polylock.redissupport.internal;
    exports io.polylock.redissupport.internal.master;
}

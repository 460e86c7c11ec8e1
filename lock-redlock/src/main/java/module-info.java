// SPDX-License-Identifier: Apache-2.0
/** Locks on a quorum of independent stores. */
module io.polylock.redlock {
    requires transitive io.polylock;
    requires transitive io.polylock.engine;
    requires static com.google.errorprone.annotations;
    requires static org.jspecify;

    exports io.polylock.redlock;

    provides io.polylock.spi.LockBackendFactory with
            io.polylock.redlock.RedlockBackendFactory;
}

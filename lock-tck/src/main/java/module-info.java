// SPDX-License-Identifier: Apache-2.0
/** The test kit for lock backends. */
module io.polylock.tck {
    requires transitive io.polylock;
    requires transitive io.polylock.engine;
    requires java.instrument;
    requires static com.google.errorprone.annotations;
    requires static org.jspecify;
    requires transitive org.junit.jupiter.api;

    exports io.polylock.tck;
    exports io.polylock.tck.history;

    opens io.polylock.tck;
    opens io.polylock.tck.internal.fixture to
            org.junit.platform.commons;
    opens io.polylock.tck.internal.harness to
            org.junit.platform.commons;
    opens io.polylock.tck.internal.rules.failure to
            org.junit.platform.commons;
    opens io.polylock.tck.internal.rules.feature to
            org.junit.platform.commons;
    opens io.polylock.tck.internal.rules.lease to
            org.junit.platform.commons;
    opens io.polylock.tck.internal.rules.manager to
            org.junit.platform.commons;
}

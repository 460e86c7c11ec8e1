// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.LockManager;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.testing.TestManagers;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;

/** Opens the URL of a test server so that a login outlasts a stall of the machine. */
final class PatientUrl {

    private PatientUrl() {}

    static JdbcLockBackend backend(String url) {
        return (JdbcLockBackend)
                LockBackend.open(BackendUrl.parse(url + "&connectTimeout=" + TestRequests.ANSWER_WITHIN.toSeconds()));
    }

    static LockManager manager(String url) {
        return TestManagers.of(backend(url));
    }
}

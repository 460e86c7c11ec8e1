// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers.testing;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.LockBackend;

/** Opens managers whose requests outlast a stall of the machine. */
public final class TestManagers {

    public static final ManagerOptions OPTIONS = ManagerOptions.DEFAULTS.withAnswerWithin(TestRequests.ANSWER_WITHIN);

    private TestManagers() {}

    public static LockManager open(String url) {
        return LockManager.open(url, OPTIONS);
    }

    public static LockManager of(LockBackend backend) {
        return LockManager.of(backend, OPTIONS);
    }
}

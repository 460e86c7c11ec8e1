// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import io.polylock.internal.Engine;

/** Gives tests in other packages a manager on an engine with settings of their own. */
public final class ManagerAccess {

    private ManagerAccess() {}

    public static LockManager on(Engine engine) {
        return new LockManager(engine);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import io.polylock.engine.internal.DefaultLockManager;
import io.polylock.engine.internal.Engine;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.spi.LockBackend;

/** Creates managers with another engine or with other settings of the engine. */
public final class ManagerAccess {

    private ManagerAccess() {}

    public static LockManager of(Engine engine) {
        return new DefaultLockManager(engine);
    }

    public static LockManager with(LockBackend backend, ManagerOptions options, EngineSettings engineSettings) {
        return of(new Engine(backend, options, engineSettings));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.concurrent.ThreadWorkers;
import io.polylock.internal.EngineProvider;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;

/** Registers this engine with lock-api. */
public final class DefaultEngineProvider implements EngineProvider {

    @Override
    public LockManager newManager(LockBackend backend, ManagerOptions options) {
        return new DefaultLockManager(new Engine(backend, options, EngineSettings.DEFAULTS));
    }

    @Override
    public LockClock.Workers newWorkers(String name) {
        return new ThreadWorkers(name);
    }
}

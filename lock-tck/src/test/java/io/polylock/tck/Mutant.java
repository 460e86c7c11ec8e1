// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.LockBackend;

/**
 * A backend or an engine with one small defect, and the rule that must detect it.
 *
 * @param id a unique id
 * @param defect what the mutant does wrong, as a verb phrase
 * @param rule the id of the rule that must fail
 * @param backend adds the defect to a client of the store
 * @param manager adds the defect to the engine
 * @param disk the defect of the store that processes share
 */
record Mutant(String id, String defect, String rule, BackendDefect backend, EngineDefect manager, DiskDefect disk) {

    private static final BackendDefect CORRECT_BACKEND = (backend, store) -> backend;
    private static final EngineDefect CORRECT_ENGINE = (backend, options, store) -> LockManager.of(backend, options);

    /** Adds a defect to a client. */
    @FunctionalInterface
    interface BackendDefect {
        LockBackend seed(LockBackend correct, SimulatedStore store);
    }

    /** Creates a manager with a defect. */
    @FunctionalInterface
    interface EngineDefect {
        LockManager seed(LockBackend backend, ManagerOptions options, SimulatedStore store);
    }

    static Mutant ofBackend(String id, String defect, String rule, BackendDefect seed) {
        return new Mutant(id, defect, rule, seed, CORRECT_ENGINE, DiskDefect.NONE);
    }

    static Mutant ofEngine(String id, String defect, String rule, EngineDefect seed) {
        return new Mutant(id, defect, rule, CORRECT_BACKEND, seed, DiskDefect.NONE);
    }

    static Mutant ofDisk(String id, DiskDefect defect, String rule) {
        return new Mutant(id, defect.description, rule, CORRECT_BACKEND, CORRECT_ENGINE, defect);
    }

    boolean isOfProcesses() {
        return rule.startsWith("PRO-");
    }

    static Mutant none(String rule) {
        return ofDisk("none", DiskDefect.NONE, rule);
    }

    boolean isCorrect() {
        return equals(none(rule));
    }

    @Override
    public String toString() {
        return id + ": " + defect;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.FeatureAbsentException;
import io.polylock.tck.NotVerifiedException;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What the rules need from the exported package, and what is not public there: the methods of the test harness, and the constructors
 * of two exceptions. Each is called only when a rule needs it.
 *
 * @param connectionFaults breaks the connections if {@code faults} cannot
 * @param featureAbsent creates the exception for the name of a feature
 * @param neverInTime creates the exception for the number of attempts and the failure of the last one
 */
public record Harness(
        Supplier<LockBackend> backend,
        Supplier<Optional<LockBackend>> unreachableBackend,
        Supplier<Optional<LockBackend>> backendWithWrongPassword,
        Supplier<FaultInjector> faults,
        FaultInjector connectionFaults,
        Supplier<Optional<String>> url,
        BooleanSupplier singleHost,
        StoreLimits limits,
        Supplier<String> classPath,
        BiFunction<LockBackend, ManagerOptions, LockManager> manager,
        Function<String, FeatureAbsentException> featureAbsent,
        BiFunction<Integer, RuntimeException, NotVerifiedException> neverInTime) {}

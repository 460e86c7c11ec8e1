// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.servers.testing.Eventually;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** The Kotlin compiler accepts the recipes in Kotlin without type arguments, and they work. */
@Tag("gate")
class KotlinTest {

    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final Path SOURCES =
            Path.of(System.getProperty("polylock.root"), "examples/recipes/src/test/kotlin");

    private static URLClassLoader loader;
    private static KotlinRecipes recipes;

    @AutoClose
    private final LockManager locks = LockManager.open("memory:kotlin");

    @BeforeAll
    static void compile(@TempDir Path classes) throws Exception {
        KotlinCompiler.compile(classes, SOURCES);
        loader = new URLClassLoader(new URL[] {classes.toUri().toURL()});
        recipes = (KotlinRecipes) loader.loadClass("com.example.recipes.Recipes")
                .getDeclaredConstructor()
                .newInstance();
    }

    @AfterAll
    static void close() throws Exception {
        loader.close();
    }

    @Test
    void blockingCallsHoldTheLock() throws Exception {
        assertThat(recipes.blockingCallsHoldTheLock(locks)).isTrue();
    }

    @Test
    void runWithoutAWaitIsAFunctionOfKotlinAndTakesNoLock() {
        assertThat(recipes.runWithoutAWaitHoldsTheLock(locks)).isFalse();
    }

    @Test
    void callAndRunNeedNoTypeArguments(@TempDir Path directory) throws Exception {
        Path source = directory.resolve("Call.kt");
        Files.writeString(source, """
                import io.polylock.DistributedLock
                import java.time.Duration

                fun call(lock: DistributedLock): Boolean = lock.call(Duration.ZERO) { lease -> lease.isHeld }
                fun callForNull(lock: DistributedLock): String? = lock.call(Duration.ZERO) { null }
                fun run(lock: DistributedLock) = lock.run(Duration.ZERO) { println(it) }
                """);

        KotlinCompiler.compile(directory, source);
    }

    @Test
    void aCoroutineHoldsTheLock() {
        assertThat(recipes.aCoroutineHoldsTheLock(locks)).isTrue();
    }

    @Test
    void coroutinesThatAreCancelledAtRandomMomentsLeaveNoLockBehind() {
        int coroutines = 3_000;

        int completed = recipes.cancelAtRandomMoments(locks, coroutines);

        assertThat(completed).isBetween(1, coroutines - 1);
        Eventually.until(
                LIMIT,
                () -> IntStream.range(0, 10)
                        .noneMatch(job -> locks.holder("jobs/" + job).isPresent()));
    }

    @TestFactory
    Stream<DynamicTest> lockedFunctionsBehindAClassProxy() throws Exception {
        return lockedFunctions(loader, "spring.aop.proxy-target-class=true");
    }

    @TestFactory
    Stream<DynamicTest> lockedFunctionsBehindAJdkProxy() throws Exception {
        return lockedFunctions(loader, "spring.aop.proxy-target-class=false");
    }

    /** Before version 2.2, Kotlin put the bodies of an interface into the class DefaultImpls. */
    @TestFactory
    Stream<DynamicTest> lockedFunctionsInDefaultImpls(@TempDir Path classes) throws Exception {
        KotlinCompiler.compile(
                classes, SOURCES.resolve("com/example/recipes/LockedFunctions.kt"), "-jvm-default=disable");
        return lockedFunctions(new URLClassLoader(new URL[] {classes.toUri().toURL()}), "spring.aop.auto=true");
    }

    private static Stream<DynamicTest> lockedFunctions(ClassLoader classes, String property) throws Exception {
        KotlinTests tests = (KotlinTests) classes.loadClass("com.example.recipes.LockedFunctions")
                .getConstructor(String.class)
                .newInstance(property);
        return tests.tests().stream().onClose(tests::close);
    }
}

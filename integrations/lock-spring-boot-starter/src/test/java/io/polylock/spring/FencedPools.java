// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.PATIENCE;
import static io.polylock.spring.RunningShop.inBackground;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.LockManager;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Callers that need a second connection for their claim. */
record FencedPools(RunningShop shop) {

    void callersThatHoldAllConnectionsAreServed() {
        long before = shop.count();

        assertThat(onConnections(FencedShop.POOL_SIZE, () -> shop.methods.required(shop::increment)))
                .allSatisfy(caller -> assertThat(caller).succeedsWithin(PATIENCE));

        assertThat(shop.count()).isEqualTo(before + FencedShop.POOL_SIZE);
    }

    /** Without the fence, these callers need one free connection too. */
    void aNewTransactionNeedsOnlyOneFreeConnection() {
        long before = shop.count();
        int callers = FencedShop.POOL_SIZE - 1;

        assertThat(onConnections(callers, () -> shop.methods.requiresNew(shop::increment)))
                .allSatisfy(caller -> assertThat(caller).succeedsWithin(PATIENCE));

        assertThat(shop.count()).isEqualTo(before + callers);
    }

    /** The lock is taken, so a caller that waits would get a timeout. */
    void aLockInsideATransactionIsRefusedBeforeItsWait() throws InterruptedException {
        shop.context.getBean(LockManager.class).lock("a").run(PATIENCE, _ -> {
            assertAllAreRefused("required", shop.methods::required);
            assertAllAreRefused("notSupported", shop.methods::notSupported);
            shop.readOnly(() -> assertIsRefused("required", shop.methods::required));
        });
        shop.readCommitted("first", () -> shop.methods.unfenced(shop::increment));
    }

    /** The method does not suspend the transaction of its caller, which therefore needs a claim. */
    void aNewTransactionOfAnotherManagerIsRefused() {
        assertAllAreRefused("requiresNewOnSecond", shop.methods::requiresNewOnSecond);
    }

    private void assertAllAreRefused(String name, Consumer<Runnable> method) {
        assertThat(onConnections(FencedShop.POOL_SIZE, () -> assertIsRefused(name, method)))
                .allSatisfy(caller -> assertThat(caller).succeedsWithin(PATIENCE));
    }

    private static void assertIsRefused(String name, Consumer<Runnable> method) {
        assertThatIllegalStateException()
                .isThrownBy(() -> method.accept(RunningShop::noWork))
                .withMessageContainingAll(
                        "Methods." + name, "the method that begins the transaction", "polylock.share-pool=true");
    }

    private List<CompletableFuture<Void>> onConnections(int callers, Runnable call) {
        Phaser haveConnections = new Phaser(callers);
        return Stream.generate(() -> inBackground(() -> shop.readCommitted("first", () -> {
                    shop.read();
                    haveConnections.arriveAndAwaitAdvance();
                    call.run();
                })))
                .limit(callers)
                .toList();
    }
}

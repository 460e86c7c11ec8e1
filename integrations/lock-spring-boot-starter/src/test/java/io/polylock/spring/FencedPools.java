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
import java.util.stream.Stream;

/** Callers that need a second connection for their claim. */
record FencedPools(RunningShop shop) {

    void callersThatHoldAllConnectionsAreServed() {
        long before = shop.count();

        assertThat(onAllConnections(() -> shop.methods.required(shop::increment)))
                .allSatisfy(caller -> assertThat(caller).succeedsWithin(PATIENCE));

        assertThat(shop.count()).isEqualTo(before + FencedShop.POOL_SIZE);
    }

    /** The lock is taken, so a caller that waits would get a timeout. */
    void aLockInsideATransactionIsRefusedBeforeItsWait() throws InterruptedException {
        Runnable refusedCall = () -> assertThatIllegalStateException()
                .isThrownBy(() -> shop.methods.required(RunningShop::noWork))
                .withMessageContainingAll(
                        "Methods.required", "the method that begins the transaction", "polylock.share-pool=true");

        shop.context.getBean(LockManager.class).lock("a").run(PATIENCE, _ -> {
            assertThat(onAllConnections(refusedCall))
                    .allSatisfy(caller -> assertThat(caller).succeedsWithin(PATIENCE));
            shop.readOnly(refusedCall);
        });
        shop.readCommitted("first", () -> shop.methods.unfenced(shop::increment));
    }

    private List<CompletableFuture<Void>> onAllConnections(Runnable call) {
        Phaser haveConnections = new Phaser(FencedShop.POOL_SIZE);
        return Stream.generate(() -> inBackground(() -> shop.readCommitted("first", () -> {
                    shop.read();
                    haveConnections.arriveAndAwaitAdvance();
                    call.run();
                })))
                .limit(FencedShop.POOL_SIZE)
                .toList();
    }
}

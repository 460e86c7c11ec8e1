// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.onOtherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Locks that are lost while a fenced call runs. */
record FencedLosses(RunningShop shop) {

    void aCommittedCallReturnsAlthoughItsLockIsGone() {
        long before = shop.count();
        Runnable lossAfterCommit = () -> {
            shop.increment();
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    forget();
                }
            });
        };

        shop.methods.required(lossAfterCommit);
        shop.methods.plain(() -> shop.transaction("first", lossAfterCommit));

        assertThat(shop.count()).isEqualTo(before + 2);
        assertThat(shop.log.messages())
                .anyMatch(message -> message.contains("outside that transaction was not protected"));
        shop.log.clear();
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.methods.unfenced(() -> shop.transaction("first", lossAfterCommit)));
    }

    void aLossThatTheMethodCouldSeeIsThrown() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.methods.plain(() -> {
                    shop.transaction("first", shop::increment);
                    Application.lose(shop.context.getBean(LockManager.class), CurrentLease.get());
                }));
    }

    /** The next call has no wait, and ends while the first one is still in its transaction. */
    void aHolderThatHangsAfterItsReadDelaysNobody() {
        long before = shop.count();

        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.methods.required(() -> {
                    shop.read();
                    forget();
                    onOtherThread(() -> shop.methods.withoutWait(shop::increment));
                }));

        assertThat(shop.count()).isEqualTo(before + 1);
    }

    private static void forget() {
        try (LockManager operator = LockManager.open("memory:FenceTest")) {
            assertThat(operator.revoke("a")).isPresent();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.onOtherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.LeaseLostException;
import io.polylock.LockManager;

/** Locks that are lost while a fenced call runs. */
record FencedLosses(RunningShop shop) {

    void aCommittedCallReturnsAlthoughItsLockIsGone() {
        long before = shop.count();
        Runnable unnoticedLoss = () -> {
            shop.increment();
            try (LockManager operator = LockManager.open("memory:FenceTest")) {
                assertThat(operator.revoke("a")).isPresent();
            }
        };

        shop.methods.required(unnoticedLoss);
        shop.methods.plain(() -> shop.transaction("first", unnoticedLoss));

        assertThat(shop.count()).isEqualTo(before + 2);
        assertThat(shop.log.messages())
                .anyMatch(message -> message.contains("outside that transaction was not protected"));
        shop.log.clear();
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.methods.unfenced(() -> shop.transaction("first", unnoticedLoss)));
    }

    void aLossThatTheMethodCouldSeeIsThrown() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.methods.plain(() -> {
                    shop.transaction("first", shop::increment);
                    lose();
                }));
    }

    void aHolderThatHangsLosesItsTransaction() {
        long before = shop.count();

        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.methods.required(() -> {
                    shop.increment();
                    lose();
                    onOtherThread(() -> shop.methods.required(shop::increment));
                    shop.increment();
                }));

        assertThat(shop.count()).isEqualTo(before + 1);
    }

    /** The pool lends a thread its last connection again, and the statement outlasts the grace of the fence. */
    void aLossLeavesTheNextUserOfTheConnectionAlone() {
        assertThatExceptionOfType(LeaseLostException.class).isThrownBy(() -> shop.methods.required(this::lose));

        assertThatCode(() -> shop.sql.execute(shop.isPostgres() ? "SELECT pg_sleep(1.3)" : "SELECT SLEEP(1.3)"))
                .doesNotThrowAnyException();
    }

    private void lose() {
        Application.lose(shop.context.getBean(LockManager.class), CurrentLease.get());
    }
}

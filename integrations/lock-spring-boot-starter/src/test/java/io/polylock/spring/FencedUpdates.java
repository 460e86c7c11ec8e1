// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.PATIENCE;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_SUPPORTS;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.springframework.transaction.support.TransactionTemplate;

/** Two holders of one lock read and write the same counter, and one of them is refused. */
record FencedUpdates(RunningShop shop) {

    void aMethodThatIsOneTransaction() {
        losesNoUpdate(shop.methods::required);
        losesNoUpdate(work -> shop.methods.plain(() -> shop.transaction("first", work)));
        losesNoUpdate(work -> shop.context
                .getBean(LockedCalls.class)
                .run(List.of("a"), PATIENCE, () -> shop.transaction("first", work)));
    }

    void aLockInsideARunningTransaction() {
        losesNoUpdate(work -> shop.readCommitted("first", () -> {
            shop.read();
            shop.methods.required(work);
        }));
        losesNoUpdate(work -> shop.readCommitted("first", () -> shop.methods.plain(work)));
    }

    /** The claim must not take the snapshot, and must precede it. */
    void aLockBeforeTheFirstStatementOfASnapshot() {
        new RivalHolder(shop)
                .assertIsRefusedBy(rival -> shop.repeatableRead(() -> shop.methods.required(incrementAround(rival))));
    }

    void aLockThatSuspendsATransaction() {
        losesNoUpdate(work -> shop.transaction("first", () -> {
            shop.read();
            shop.methods.requiresNew(work);
        }));
    }

    void anInnerTransaction() {
        losesNoUpdate(work -> shop.methods.required(() -> shop.requiresNew(work)));
        losesNoUpdate(shop.methods::required, Runnable::run);
    }

    void aReadInOneTransactionAndAWriteInAnother() {
        losesNoUpdate(shop.methods::plain, shop::readOnly);
        losesNoUpdate(shop.methods::plain, read -> shop.transaction("first", read));
        losesNoUpdate(shop.methods::readOnly, Runnable::run);
    }

    void aReadOutsideATransaction() {
        losesNoUpdate(shop.methods::plain, Runnable::run);
        losesNoUpdate(work -> shop.readCommitted("second", () -> shop.methods.plain(work)), Runnable::run);
    }

    void aReadBesideASuspendedTransaction() {
        losesNoUpdate(work -> shop.transaction("first", () -> shop.methods.notSupported(work)), Runnable::run);
    }

    void aReadOnTheConnectionOfAScope() {
        TransactionTemplate scope = shop.template("first");
        scope.setPropagationBehavior(PROPAGATION_SUPPORTS);
        losesNoUpdate(
                work -> scope.executeWithoutResult(_ -> {
                    shop.read();
                    shop.methods.plain(work);
                }),
                Runnable::run);
    }

    void aReadInTheReadOnlyTransactionOfTheCaller() {
        losesNoUpdate(work -> shop.readOnly(() -> shop.methods.required(work)), Runnable::run);
    }

    /** The lazy data source has no target when the transaction begins. */
    void aMethodThatSelectsItsTenant() {
        losesNoUpdate(work -> {
            Tenant.CURRENT.remove();
            shop.methods.required(() -> {
                Tenant.CURRENT.set(Tenant.NORTH);
                work.run();
            });
        });
    }

    /** The router has no target when the method begins. */
    void aMethodThatSelectsItsTenantBeforeItsTransactions() {
        losesNoUpdate(
                work -> {
                    Tenant.CURRENT.remove();
                    shop.methods.plain(() -> {
                        Tenant.CURRENT.set(Tenant.NORTH);
                        work.run();
                    });
                },
                shop::readOnly);
    }

    private void losesNoUpdate(Consumer<Runnable> call) {
        new RivalHolder(shop).assertIsRefusedBy(rival -> call.accept(incrementAround(rival)));
        new RivalHolder(shop).assertOvertakes(rival -> call.accept(incrementAround(rival)));
    }

    private Runnable incrementAround(Runnable rival) {
        return () -> {
            long count = shop.read();
            rival.run();
            shop.write(count + 1);
        };
    }

    /** The write has a transaction of its own. */
    private void losesNoUpdate(Consumer<Runnable> call, Consumer<Runnable> aroundRead) {
        Consumer<Runnable> inSteps = rival -> call.accept(() -> {
            AtomicLong count = new AtomicLong();
            aroundRead.accept(() -> count.set(shop.read()));
            rival.run();
            shop.requiresNew(() -> shop.write(count.get() + 1));
        });
        new RivalHolder(shop).assertIsRefusedBy(inSteps);
        new RivalHolder(shop).assertOvertakes(inSteps);
    }
}

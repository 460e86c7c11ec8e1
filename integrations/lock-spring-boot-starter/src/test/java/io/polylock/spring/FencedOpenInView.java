// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.PATIENCE;
import static io.polylock.spring.RunningShop.inBackground;
import static io.polylock.spring.RunningShop.onOtherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.servers.testing.Eventually;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.orm.ObjectOptimisticLockingFailureException;

/** The fence with an entity manager that outlasts its transactions. */
record FencedOpenInView(RunningShop shop) {

    void entitiesFromBeforeTheLockLoseNoUpdate() {
        losesNoUpdate(rival -> shop.inView(ofRequest -> {
            FencedShop.Tally tally = ofRequest.find(FencedShop.Tally.class, 1L);
            shop.methods.required(() -> {
                rival.run();
                tally.n++;
            });
        }));
    }

    void entitiesFromBeforeTheFirstTransactionLoseNoUpdate() {
        losesNoUpdate(rival -> shop.inView(ofRequest -> shop.methods.plain(() -> {
            FencedShop.Tally tally = ofRequest.find(FencedShop.Tally.class, 1L);
            rival.run();
            shop.transaction("first", () -> tally.n++);
        })));
    }

    private void losesNoUpdate(Consumer<Runnable> request) {
        new RivalHolder(shop).assertIsRefusedBy(request);
        new RivalHolder(shop).assertOvertakes(request);
    }

    /** The last holder has lost its lock after its confirmation, and commits while the claim waits for it. */
    void entitiesShowACommitForWhichTheClaimHasWaited() throws SQLException {
        shop.methods.required(() -> {});
        long before = shop.count();
        try (Connection ofLast = shop.database.getConnection()) {
            JdbcTemplate last = new JdbcTemplate(new SingleConnectionDataSource(ofLast, /* suppressClose= */ true));
            Stream.of("BEGIN", "UPDATE tally SET n = n + 10", "UPDATE polylock_fence SET token = token")
                    .forEach(last::execute);
            String waiting = shop.isPostgres()
                    ? "SELECT 1 FROM pg_locks WHERE NOT granted"
                    : "SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE '%ON DUPLICATE%' AND ID <> CONNECTION_ID()";
            CompletableFuture<Void> commit = inBackground(() -> {
                Eventually.until(
                        PATIENCE, () -> !shop.outside.queryForList(waiting).isEmpty());
                last.execute("COMMIT");
            });

            shop.inView(ofRequest -> {
                FencedShop.Tally tally = ofRequest.find(FencedShop.Tally.class, 1L);
                shop.methods.required(() -> tally.n++);
            });

            assertThat(commit).succeedsWithin(PATIENCE);
        }
        assertThat(shop.count()).isEqualTo(before + 11);
    }

    /** Each request keeps its connection, so none is left in the pool. */
    void requestsThatHoldAllConnectionsAreServed() {
        long before = shop.count();
        Phaser haveConnections = new Phaser(FencedShop.POOL_SIZE);

        List<CompletableFuture<Void>> requests = Stream.generate(() -> inBackground(() -> shop.inView(ofRequest -> {
                    FencedShop.Tally tally = ofRequest.find(FencedShop.Tally.class, 1L);
                    haveConnections.arriveAndAwaitAdvance();
                    shop.methods.required(() -> tally.n++);
                })))
                .limit(FencedShop.POOL_SIZE)
                .toList();

        assertThat(requests).allSatisfy(request -> assertThat(request).succeedsWithin(PATIENCE));
        assertThat(shop.count()).isEqualTo(before + FencedShop.POOL_SIZE);
    }

    /** The other writer has no lock, so only the version can refuse what the method has decided from the old row. */
    void aVersionFromUnderTheLockStillRefusesAnOutdatedWrite() {
        shop.inView(ofRequest -> assertThatThrownBy(() -> shop.methods.plain(() -> {
                    Object tally = ofRequest.find(FencedShop.VersionedTally.class, 1L);
                    shop.outside.execute("UPDATE tally SET n = -7");
                    shop.transaction("first", () -> ofRequest.remove(tally));
                }))
                .isInstanceOf(ObjectOptimisticLockingFailureException.class));

        assertThat(shop.count()).isEqualTo(-7);
    }

    /** The pool has no auto-commit. PostgreSQL has no snapshot by default. */
    void theSnapshotOfOpenInViewLosesNoUpdate() {
        long before = shop.count();
        shop.inView(ofRequest -> {
            ofRequest.createNativeQuery("SELECT n FROM tally").getSingleResult();
            onOtherThread(() -> shop.methods.required(shop::increment));
            if (shop.isPostgres()) {
                shop.methods.required(shop::increment);
            } else {
                assertThatIllegalStateException()
                        .isThrownBy(() -> shop.methods.required(RunningShop::noWork))
                        .withMessageContaining("snapshot");
            }
        });
        assertThat(shop.count()).isEqualTo(before + (shop.isPostgres() ? 2 : 1));
    }
}

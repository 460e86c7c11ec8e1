// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.onOtherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.List;

/** Which code claims, where, and when. */
record FenceScope(RunningShop shop) {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    void anUnfencedLockRefusesNoCaller() {
        long before = shop.count();

        shop.repeatableRead(() -> {
            shop.read();
            onOtherThread(() -> shop.methods.required(shop::increment));
            shop.methods.unfenced(() -> shop.requiresNew(shop::increment));
        });

        assertThat(shop.count()).isEqualTo(before + 2);
    }

    void workWithoutAnAnnotationClaims() {
        String name = shop.context.getBean(LockedCalls.class).call(List.of("a"), PATIENCE, () -> {
            shop.transaction("first", shop::assertRowIsLocked);
            return CurrentLease.get().lockName();
        });

        assertThat(name).isEqualTo("a");
    }

    void aLockThatIsAlsoAcquiredByHandCausesAWarning() {
        shop.log.clear();
        LockManager manager = shop.context.getBean(LockManager.class);
        shop.methods.onAccount(1);

        assertThat(List.of("reports/2", "accounts/2")).allMatch(name -> Application.isFree(manager, name));

        Eventually.until(PATIENCE, () -> !shop.log.messages().isEmpty());
        assertThat(shop.log.messages())
                .singleElement()
                .asString()
                .contains("'accounts/2'", "Methods.onAccount", "LockedCalls");

        assertThat(Application.isFree(manager, "stock:2")).isTrue();
        Eventually.until(PATIENCE, () -> shop.log.messages().size() == 2);
        assertThat(shop.log.messages().get(1)).contains("'stock:2'", "Methods.onStock");
    }

    void aReadOnlyTargetOfARoutingDataSourceClaimsNothing() {
        shop.methods.required(shop::increment);
        shop.methods.required(shop::assertRowIsLocked);

        assertThatCode(() -> RunningShop.onOtherThread(() -> {
                    Thread.currentThread().setName("on the replica");
                    shop.methods.required(shop::read);
                }))
                .doesNotThrowAnyException();
    }

    /** The name of the table is a reserved word. */
    void anotherTableAndAReadOnlyDatabase() {
        String table = shop.isPostgres() ? "\"order\"" : "`order`";

        shop.transaction("second", () -> shop.methods.required(shop::increment));

        assertThat(shop.outside.queryForList("SELECT token FROM " + table)).hasSize(1);
        shop.outside.execute("DROP TABLE " + table);
        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> shop.methods.required(RunningShop::noWork))
                .withMessageContainingAll("no table order", "the database polylock");
    }

    void aLazyDataSourceClaimsAtTheFirstStatement() {
        shop.methods.required(() -> {});
        assertThat(shop.outside.queryForList("SELECT token FROM polylock_fence"))
                .isEmpty();

        shop.methods.required(shop::increment);
        shop.methods.required(() -> {
            shop.read();
            shop.assertRowIsLocked();
        });
        shop.repeatableRead(() -> shop.methods.required(shop::read));
        assertThat(shop.log.messages()).singleElement().asString().contains("keeps a snapshot");
    }
}

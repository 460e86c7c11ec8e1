// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.PATIENCE;
import static io.polylock.spring.RunningShop.onOtherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.servers.testing.Eventually;
import java.util.List;

/** Which code claims, where, and when. */
record FenceScope(RunningShop shop) {

    void anUnfencedLockRefusesNoCaller() {
        long before = shop.count();

        shop.repeatableRead(() -> {
            shop.read();
            onOtherThread(() -> shop.methods.required(shop::increment));
            shop.methods.unfenced(() -> shop.requiresNew(shop::increment));
        });

        assertThat(shop.count()).isEqualTo(before + 2);
    }

    void sharedAndUnfencedLocksClaimNothing() {
        shop.outside.update("DELETE FROM polylock_fence");
        shop.methods.reader(shop::increment);
        shop.methods.permit(shop::increment);
        shop.methods.unfenced(() -> shop.transaction("first", shop::increment));
        assertThat(shop.claimedTokens()).isEmpty();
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

    void aReadOnlyConnectionClaimsNothing() {
        shop.methods.required(shop::increment);
        List<Long> before = shop.claimedTokens();
        shop.context.getBean(HikariDataSource.class).getHikariPoolMXBean().softEvictConnections();

        onOtherThread(() -> {
            Thread.currentThread().setName("on the replica");
            shop.methods.required(shop::read);
        });

        assertThat(shop.claimedTokens()).hasSize(1).isEqualTo(before);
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
        shop.outside.update("DELETE FROM polylock_fence");

        shop.methods.required(() -> {
            assertThat(shop.claimedTokens()).isEmpty();
            shop.read();
            assertThat(shop.claimedTokens())
                    .containsExactly(CurrentLease.get().fencingToken().orElseThrow());
        });
    }
}

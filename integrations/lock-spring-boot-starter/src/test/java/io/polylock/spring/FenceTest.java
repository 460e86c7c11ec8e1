// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.sql.Connection;
import java.util.Optional;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** {@code polylock.fence} where it cannot work. */
class FenceTest {

    @Test
    void anotherProductRunsWithAWarning() {
        try (RunningShop shop = new RunningShop("jdbc:h2:mem:FenceTest;DB_CLOSE_DELAY=-1")) {
            shop.methods.required(shop::increment);
            shop.readCommitted("first", () -> shop.methods.required(shop::increment));

            assertThat(shop.count()).isEqualTo(2);
            assertThat(shop.log.messages())
                    .singleElement()
                    .asString()
                    .contains("Methods.required", "is not PostgreSQL, MySQL or MariaDB");
        }
    }

    @Test
    void aRoutingDataSourceWithoutATargetLetsTheApplicationStart() {
        DataSource routing = new DriverManagerDataSource() {
            @Override
            public Connection getConnection() {
                throw new IllegalStateException("no tenant");
            }
        };
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(routing))
                .withPropertyValues(
                        "polylock.url=memory:FenceTest", "polylock.fence=true", "polylock.create-table=true")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aSingleConnectionEndsTheStart() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withBean(
                        JdbcTransactionManager.class,
                        () -> new JdbcTransactionManager(
                                new SingleConnectionDataSource("jdbc:h2:mem:", /* suppressClose= */ true)))
                .withPropertyValues("polylock.url=memory:FenceTest", "polylock.fence=true")
                .run(context -> assertThat(context.getStartupFailure())
                        .hasMessageContainingAll("SingleConnectionDataSource", "use a pool"));
    }

    @Test
    void aStoreWithoutTokensEndsTheStart() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withBean(LockManager.class, () -> LockManager.of(withoutFeatures()))
                .withPropertyValues("polylock.fence=true")
                .run(context -> assertThat(context.getStartupFailure())
                        .hasMessageContaining("polylock.fence needs fencing tokens"));
    }

    private static LockBackend withoutFeatures() {
        ProxyFactory proxy = new ProxyFactory(LockBackend.class, (MethodInterceptor)
                call -> call.getMethod().getName().equals("feature") ? Optional.empty() : call.proceed());
        proxy.setTarget(LockBackend.open(BackendUrl.parse("memory:FenceTest")));
        return (LockBackend) proxy.getProxy();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.spring.PolylockAutoConfiguration;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** The ways in which an application opens a manager on an SQL database. */
enum Way {
    URL,
    POOL,
    STARTER;

    /** Passes the action that closes each further resource to {@code closings}. */
    LockManager open(String url, ManagerOptions options, Consumer<Runnable> closings) {
        if (this == URL) {
            return LockManager.open(url, options);
        }
        HikariDataSource pool = ApplicationPool.open(url);
        closings.accept(pool::close);
        if (this == POOL) {
            return LockManager.of(JdbcLockBackend.of(pool), options);
        }
        var application = new AnnotationConfigApplicationContext();
        closings.accept(application::close);
        application.registerBean(DataSource.class, () -> pool);
        application.registerBean(LockListener.class, () -> options.listeners().get(0));
        application.register(PolylockAutoConfiguration.class);
        application.refresh();
        return application.getBean(LockManager.class);
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.sql.Connection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A data source that causes a fault around the next commit. */
public final class CommitFaults {

    public enum Moment {
        /** When the transaction begins. */
        BEFORE,
        /** After the last check of the lock. */
        DURING,
        AFTER
    }

    private final Map<Moment, Runnable> planned = new ConcurrentHashMap<>();
    private final DataSource dataSource;

    public CommitFaults(String url) {
        dataSource = advised(DataSource.class, new DriverManagerDataSource(url), call -> {
            Object result = call.proceed();
            return result instanceof Connection connection ? watched(connection) : result;
        });
    }

    public DataSource dataSource() {
        return dataSource;
    }

    /** Runs the call with the fault, and returns its failure. */
    public Optional<Throwable> failureOf(Moment moment, Runnable fault, ThrowingCallable call) {
        planned.put(moment, fault);
        Throwable failure = catchThrowable(call);
        assertThat(planned).as("faults that have not happened").isEmpty();
        return Optional.ofNullable(failure);
    }

    private Connection watched(Connection connection) {
        return advised(Connection.class, connection, call -> {
            if (!connection.isClosed() && !connection.getAutoCommit()) {
                reach(Moment.BEFORE);
            }
            if (!call.getMethod().getName().equals("commit")) {
                return call.proceed();
            }
            reach(Moment.DURING);
            Object result = call.proceed();
            reach(Moment.AFTER);
            return result;
        });
    }

    private void reach(Moment moment) {
        Optional.ofNullable(planned.remove(moment)).ifPresent(Runnable::run);
    }

    private static <T> T advised(Class<T> type, T target, MethodInterceptor advice) {
        ProxyFactory proxy = new ProxyFactory(type, advice);
        proxy.setTarget(target);
        return type.cast(proxy.getProxy());
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.hibernate.Interceptor;
import org.hibernate.Transaction;
import org.hibernate.cfg.AvailableSettings;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Runs in the application, and stops a request at the {@link Breakpoint} in its parameter {@code stopAt}. It locks nothing. */
@RestController
@ConditionalOnProperty("breakpoints.session-query")
class Breakpoints implements Interceptor, HibernatePropertiesCustomizer {

    private static final long LIMIT_SECONDS = 120;

    private final Map<Breakpoint, Stop> stops = Map.of(Breakpoint.BEGIN, new Stop(), Breakpoint.COMMIT, new Stop());
    private final AtomicLong session = new AtomicLong();
    private final JdbcClient database;
    private final String sessionQuery;

    Breakpoints(JdbcClient database, @Value("${breakpoints.session-query}") String sessionQuery) {
        this.database = database;
        this.sessionQuery = sessionQuery;
    }

    @Override
    public void customize(Map<String, Object> properties) {
        properties.put(AvailableSettings.INTERCEPTOR, this);
    }

    @Override
    public void afterTransactionBegin(Transaction transaction) {
        if (isRequested(Breakpoint.BEGIN)) {
            stop(Breakpoint.BEGIN).stay();
        }
    }

    @Override
    public void beforeTransactionCompletion(Transaction transaction) {
        if (isRequested(Breakpoint.COMMIT)) {
            session.set(database.sql(sessionQuery).query(Long.class).single());
            stop(Breakpoint.COMMIT).stay();
        }
    }

    @PostMapping("/breakpoints/{breakpoint}/await")
    void awaitArrival(@PathVariable Breakpoint breakpoint) {
        take(stop(breakpoint).arrived);
    }

    @PostMapping("/breakpoints/{breakpoint}/proceed")
    void proceed(@PathVariable Breakpoint breakpoint) {
        stop(breakpoint).mayProceed.release();
    }

    /** The database session of the last request that stopped before its commit. */
    @GetMapping("/breakpoints/session")
    long session() {
        return session.get();
    }

    private Stop stop(Breakpoint breakpoint) {
        return Optional.ofNullable(stops.get(breakpoint)).orElseThrow();
    }

    private static boolean isRequested(Breakpoint breakpoint) {
        return RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes request
                && breakpoint.name().equals(request.getRequest().getParameter("stopAt"));
    }

    private static void take(Semaphore signal) {
        try {
            if (!signal.tryAcquire(LIMIT_SECONDS, SECONDS)) {
                throw new IllegalStateException("no signal within " + LIMIT_SECONDS + " s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private static final class Stop {

        final Semaphore arrived = new Semaphore(0);
        final Semaphore mayProceed = new Semaphore(0);

        void stay() {
            arrived.release();
            take(mayProceed);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import static io.polylock.spring.combinations.RecordingJdbc.advised;

import io.r2dbc.h2.H2ConnectionFactory;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.Statement;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.reactivestreams.Publisher;
import org.springframework.r2dbc.core.DatabaseClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A database with the table {@code entry}. Its requests are steps of the call. Records updates, and their commits and rollbacks. */
final class RecordingR2dbc {

    private static final Set<String> ENDS = Set.of("commitTransaction", "rollbackTransaction");

    private final Judge.Journals journals;
    private final Supplier<Steps> steps;
    private final Set<String> furtherSteps;
    final ConnectionFactory connections;

    /** @param furtherSteps methods of a connection that are steps too */
    RecordingR2dbc(Judge.Journals journals, Supplier<Steps> steps, Set<String> furtherSteps) {
        this.furtherSteps = furtherSteps;
        this.journals = journals;
        this.steps = steps;
        ConnectionFactory database =
                H2ConnectionFactory.inMemory(UUID.randomUUID().toString());
        DatabaseClient.create(database)
                .sql("CREATE TABLE entry (id bigint)")
                .then()
                .block(Judge.PATIENCE);
        connections = advised(
                ConnectionFactory.class,
                database,
                call -> call.getMethod().getName().equals("create")
                        ? Mono.from(database.create()).map(this::recording)
                        : call.proceed());
    }

    Mono<Void> write() {
        return DatabaseClient.create(connections)
                .inConnection(connection -> Mono.from(connection
                        .createStatement("INSERT INTO entry VALUES (0)")
                        .execute()))
                .then();
    }

    private Connection recording(Connection connection) {
        Journal journal = journals.current();
        Steps ofCall = steps.get();
        AtomicBoolean uncommitted = new AtomicBoolean();
        return advised(Connection.class, connection, call -> {
            String name = call.getMethod().getName();
            Object result = Objects.requireNonNullElse(call.proceed(), "");
            if (furtherSteps.contains(name)) {
                return ofCall.step((Publisher<?>) result);
            }
            if (ENDS.contains(name)) {
                return ofCall.step(Flux.from((Publisher<?>) result).doOnComplete(() -> {
                    if (uncommitted.getAndSet(false)) {
                        journal.record(name);
                    }
                }));
            }
            if (result instanceof Statement statement
                    && call.getArguments()[0] instanceof String sql
                    && sql.startsWith("INSERT")) {
                return advised(
                        Statement.class,
                        statement,
                        execution -> Mono.defer(() -> {
                            boolean commitsItself = connection.isAutoCommit();
                            // The server has the statement at once, and commits it during the step.
                            return Flux.from(statement.execute())
                                    .flatMap(io.r2dbc.spi.Result::getRowsUpdated)
                                    .doOnComplete(() -> {
                                        journal.record("write");
                                        uncommitted.set(!commitsItself);
                                    })
                                    .then(ofCall.step(Mono.fromRunnable(() -> {
                                        if (commitsItself) {
                                            journal.record("auto-commit");
                                        }
                                    })));
                        }));
            }
            return result;
        });
    }
}

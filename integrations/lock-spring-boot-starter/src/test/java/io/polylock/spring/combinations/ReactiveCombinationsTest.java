// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import static org.springframework.transaction.annotation.Propagation.MANDATORY;
import static org.springframework.transaction.annotation.Propagation.NESTED;
import static org.springframework.transaction.annotation.Propagation.REQUIRED;
import static org.springframework.transaction.annotation.Propagation.REQUIRES_NEW;

import io.polylock.spring.PolylockAutoConfiguration;
import io.polylock.spring.ReactiveLease;
import io.polylock.spring.combinations.Caller.Manager;
import io.polylock.spring.combinations.Caller.Phase;
import io.polylock.spring.combinations.Declaration.Service;
import io.polylock.spring.combinations.Judge.Demand;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Reactive methods on R2DBC, with each declaration, caller, kind of write, kind of result, and a cancellation at each step. */
class ReactiveCombinationsTest {

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Databases {
        final AtomicReference<Steps> steps = new AtomicReference<>(new Steps(Steps.NEVER));

        @Bean
        RecordingR2dbc first(Judge.Journals journals) {
            return new RecordingR2dbc(journals, steps::get, Set.of("beginTransaction"));
        }

        /** After a cancellation in the begin of an inner transaction, Spring never ends the outer one, also without a lock. */
        @Bean
        RecordingR2dbc second(Judge.Journals journals) {
            return new RecordingR2dbc(journals, steps::get, Set.of());
        }

        @Bean("FIRST")
        @Primary
        R2dbcTransactionManager firstManager(RecordingR2dbc first) {
            return new R2dbcTransactionManager(first.connections);
        }

        @Bean("SECOND")
        R2dbcTransactionManager secondManager(RecordingR2dbc second) {
            return new R2dbcTransactionManager(second.connections);
        }
    }

    enum Declared {
        MONO,
        FLUX
    }

    enum Writes {
        FIRST_DATABASE,
        /** In a transaction that the code of the method begins on the second database. */
        INNER_TRANSACTION,
        /** The same, but the method stops waiting for it at the step that would cancel the call. */
        ABANDONED_TRANSACTION,
        CALLBACKS
    }

    enum End {
        RETURN,
        EXCEPTION
    }

    private record Combination(
            Declaration declaration, Caller caller, Declared declared, Writes writes, Result result, End end) {

        Demand demand(int cancelAt) {
            boolean works = caller.equals(Caller.NONE)
                    && (!result.isLate() || (result.isResponseWithMono() && declared == Declared.MONO))
                    && (cancelAt == Steps.NEVER
                            || declared == Declared.MONO
                            || declaration.hasAnyOf(REQUIRED, REQUIRES_NEW, NESTED, MANDATORY));
            return works && result != Result.FUTURE ? Demand.SILENCE : Demand.RULE_OR_WARNING;
        }
    }

    @AutoClose
    private final Judge judge = new Judge(Databases.class);

    private final RecordingR2dbc first = judge.context().getBean("first", RecordingR2dbc.class);
    private final RecordingR2dbc second = judge.context().getBean("second", RecordingR2dbc.class);

    @Test
    void aLockIsReleasedAfterTheWorkOfItsMethod() {
        for (Declaration declaration : Declaration.ALL) {
            Service service = declaration.beanIn(judge.context());
            for (Declared declared : Declared.values()) {
                for (Result result : Result.values()) {
                    run(
                            new Combination(
                                    declaration, Caller.NONE, declared, Writes.FIRST_DATABASE, result, End.RETURN),
                            service,
                            Steps.NEVER);
                }
                for (Caller caller : Caller.common()) {
                    for (Writes writes : Writes.values()) {
                        if (writes != Writes.ABANDONED_TRANSACTION || caller.equals(Caller.NONE)) {
                            withEachEnd(declaration, caller, declared, writes, service);
                        }
                    }
                }
            }
        }
        judge.requireNoFault();
    }

    /** The callbacks of a caller differ from its body only in their transactions, so they meet only the first end. */
    private void withEachEnd(
            Declaration declaration, Caller caller, Declared declared, Writes writes, Service service) {
        boolean isBody = caller.phase() == Phase.BODY;
        for (End end : isBody ? List.of(End.values()) : List.of(End.RETURN)) {
            Combination combination = new Combination(declaration, caller, declared, writes, Result.VALUE, end);
            int steps = run(combination, service, Steps.NEVER);
            for (int step = 0; isBody && caller.scopes().size() < 2 && step < steps; step++) {
                run(combination, service, step);
            }
        }
    }

    /** Returns the number of steps. */
    private int run(Combination combination, Service service, int cancelAt) {
        Steps steps = new Steps(cancelAt);
        judge.context().getBean(Databases.class).steps.set(steps);
        String name = combination + (cancelAt == Steps.NEVER ? "" : " cancelled at step " + cancelAt);
        judge.judge(name, combination.demand(cancelAt), journal -> {
            CompletableFuture<Void> later = new CompletableFuture<>();
            Mono<?> method = method(combination, journal, steps, later);
            Flux<?> call = Flux.defer(() -> combination.declared() == Declared.MONO
                    ? service.mono(journal.key, method).flux().cast(Object.class)
                    : service.flux(journal.key, method.flux()).cast(Object.class));
            // As WebFlux, the subscriber writes a response while it receives it.
            boolean isWrittenAtOnce = combination.result().isResponseWithMono();
            List<?> results = within(
                            combination.caller(),
                            0,
                            call.onErrorComplete(failure -> isExpected(failure, journal))
                                    .concatMap(value -> isWrittenAtOnce
                                            ? Result.bodyOf(value).then()
                                            : Mono.just(value)))
                    .onErrorComplete(failure -> isExpected(failure, journal))
                    .takeUntilOther(
                            combination.writes() == Writes.ABANDONED_TRANSACTION
                                    ? Mono.never()
                                    : Mono.fromFuture(steps.cancellation, true))
                    .collectList()
                    .blockOptional(Judge.PATIENCE)
                    .orElseThrow();
            steps.awaitCancelledStep();
            later.complete(null);
            combination.result().consume(results);
        });
        return steps.count();
    }

    /** The method has failed, Spring does not allow its propagation here, or the starter has refused it. */
    private static boolean isExpected(Throwable failure, Journal journal) {
        return failure instanceof ArithmeticException
                || failure instanceof TransactionException
                || journal.tryRecordRefusal(failure)
                || String.valueOf(failure.getMessage()).startsWith("@Locked would release");
    }

    private Mono<?> method(Combination combination, Journal journal, Steps steps, CompletableFuture<Void> later) {
        Mono<Void> writes = switch (combination.writes()) {
            case FIRST_DATABASE -> first.write();
            case INNER_TRANSACTION ->
                TransactionalOperator.create(manager(Manager.SECOND)).transactional(second.write());
            case ABANDONED_TRANSACTION ->
                TransactionalOperator.create(manager(Manager.SECOND))
                        .transactional(second.write())
                        .takeUntilOther(Mono.fromFuture(steps.cancellation, true));
            case CALLBACKS ->
                Flux.just(Phase.BEFORE_COMMIT, Phase.AFTER_COMMIT, Phase.AFTER_COMPLETION)
                        .concatMap(phase ->
                                register(phase, steps.step(Mono.fromRunnable(() -> journal.record(phase.name())))))
                        .then();
        };
        return ReactiveLease.get()
                .doOnNext(journal::follow)
                .then(writes)
                .then(
                        combination.end() == End.EXCEPTION
                                ? Mono.error(ArithmeticException::new)
                                : Mono.fromSupplier(
                                        () -> combination.result().of(() -> journal.record("later work"), later)));
    }

    private ReactiveTransactionManager manager(Manager manager) {
        return judge.context().getBean(manager.name(), ReactiveTransactionManager.class);
    }

    private Flux<?> within(Caller caller, int depth, Flux<?> call) {
        if (depth == caller.scopes().size()) {
            return caller.phase() == Phase.BODY
                    ? call
                    : register(caller.phase(), call.then()).flux();
        }
        Caller.Scope scope = caller.scopes().get(depth);
        return TransactionalOperator.create(manager(scope.manager()), scope.definition())
                .execute(transaction -> {
                    if (caller.phase().needsRollback()
                            && depth == caller.scopes().size() - 1) {
                        transaction.setRollbackOnly();
                    }
                    return within(caller, depth + 1, call).cast(Object.class);
                });
    }

    private static Mono<Void> register(Phase phase, Mono<Void> action) {
        return TransactionSynchronizationManager.forCurrentTransaction()
                .onErrorComplete(NoTransactionException.class)
                .filter(TransactionSynchronizationManager::isSynchronizationActive)
                .doOnNext(scope -> scope.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public Mono<Void> beforeCommit(boolean readOnly) {
                        return runIn(Phase.BEFORE_COMMIT);
                    }

                    @Override
                    public Mono<Void> beforeCompletion() {
                        return runIn(Phase.BEFORE_COMPLETION, Phase.BEFORE_ROLLBACK);
                    }

                    @Override
                    public Mono<Void> afterCommit() {
                        return runIn(Phase.AFTER_COMMIT);
                    }

                    @Override
                    public Mono<Void> afterCompletion(int status) {
                        return runIn(Phase.AFTER_COMPLETION, Phase.AFTER_ROLLBACK);
                    }

                    private Mono<Void> runIn(Phase... phases) {
                        return List.of(phases).contains(phase) ? action : Mono.empty();
                    }
                }))
                .then();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.context.ContextRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.polylock.LockManager;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.MDC;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.TaskExecutor;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.NonBlocking;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

/** Code in and after a locked method sees the class loader and the context that it sees without the lock. */
@Timeout(60)
class ThreadContextTest {

    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final String KEY = ThreadContextTest.class.getName();
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
    private static final ObservationRegistry OBSERVATIONS = ObservationRegistry.create();

    private static ConfigurableApplicationContext application;

    /** Each method runs the body that it gets. */
    static class Plain {

        <T> T value(Supplier<T> body) {
            return body.get();
        }

        <T> CompletableFuture<T> future(Supplier<CompletableFuture<T>> body) {
            return body.get();
        }

        @Async
        <T> CompletableFuture<T> async(Supplier<CompletableFuture<T>> body) {
            return body.get();
        }

        <T> Mono<T> mono(Supplier<Mono<T>> body) {
            return body.get();
        }

        <T> Flux<T> flux(Supplier<Flux<T>> body) {
            return body.get();
        }
    }

    static class WithLock extends Plain {

        @Override
        @Locked(value = "context", waitFor = "20s")
        <T> T value(Supplier<T> body) {
            return body.get();
        }

        @Override
        @Locked(value = "context", waitFor = "20s")
        <T> CompletableFuture<T> future(Supplier<CompletableFuture<T>> body) {
            return body.get();
        }

        @Async
        @Override
        @Locked(value = "context", waitFor = "20s")
        <T> CompletableFuture<T> async(Supplier<CompletableFuture<T>> body) {
            return body.get();
        }

        @Override
        @Locked(value = "context", waitFor = "20s")
        <T> Mono<T> mono(Supplier<Mono<T>> body) {
            return body.get();
        }

        @Override
        @Locked(value = "context", waitFor = "20s")
        <T> Flux<T> flux(Supplier<Flux<T>> body) {
            return body.get();
        }
    }

    static class Refusing {

        @Locked(value = "taken", ifLocked = IfLocked.SKIP, waitFor = "50ms")
        Mono<String> skipped() {
            return Mono.just("ran");
        }

        @Locked(value = "taken", waitFor = "50ms")
        Flux<String> timedOut() {
            return Flux.just("ran");
        }

        @Locked(value = "taken", waitFor = "20s")
        CompletableFuture<String> waiting() {
            return CompletableFuture.completedFuture("ran");
        }

        @Locked(value = "lost", maxHold = "200ms")
        Mono<String> lost() {
            return Mono.never();
        }
    }

    @EnableAutoConfiguration
    @EnableAsync
    @Import({WithLock.class, Refusing.class})
    static class Shop {

        @Bean
        Plain plain() {
            return new Plain();
        }

        @Bean
        TaskExecutor taskExecutor() {
            SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();
            executor.setTaskDecorator(task -> () -> inContext("task", task));
            return executor;
        }
    }

    @BeforeAll
    static void start() {
        ContextRegistry.getInstance().registerThreadLocalAccessor(KEY, TENANT);
        OBSERVATIONS.observationConfig().observationHandler(context -> true);
        application = Application.start(Shop.class, "polylock.url=memory:ThreadContextTest");
    }

    @AfterAll
    static void stop() {
        application.close();
        ContextRegistry.getInstance().removeThreadLocalAccessor(KEY);
    }

    @Test
    void aValue() {
        compare(List.of("caller", "caller"), (bean, seen) -> on("caller", () -> seen.after(bean.value(seen::now))));
    }

    @Test
    void aFutureThatIsCompleteWhenTheMethodReturns() {
        compare(
                List.of("caller", "caller"),
                (bean, seen) -> on("caller", () -> {
                            Thread caller = Thread.currentThread();
                            return bean.future(() -> CompletableFuture.completedFuture(seen.now()))
                                    .thenApply(seen::after)
                                    .thenRun(() ->
                                            assertThat(Thread.currentThread()).isSameAs(caller));
                        })
                        .join());
    }

    @Test
    void aFutureThatAnotherThreadCompletes() {
        compare(List.of("caller", "worker"), (bean, seen) -> {
            CompletableFuture<String> work = new CompletableFuture<>();
            CompletableFuture<?> stage =
                    on("caller", () -> bean.future(() -> seen.after(work)).thenApply(seen::after));
            on("worker", () -> work.complete("done"));
            stage.join();
        });
    }

    @Test
    void aFutureThatAnotherThreadFails() {
        compare(List.of("caller", "worker"), (bean, seen) -> {
            CompletableFuture<String> work = new CompletableFuture<>();
            CompletableFuture<?> stage =
                    on("caller", () -> bean.future(() -> seen.after(work)).exceptionally(failure -> seen.now()));
            on("worker", () -> work.completeExceptionally(new IllegalStateException("the work fails")));
            stage.join();
        });
    }

    @Test
    void anAsyncMethodWithATaskDecorator() {
        compare(List.of("task", "task"), (bean, seen) -> {
            CompletableFuture<String> attached = new CompletableFuture<>();
            CompletableFuture<?> stage = on(
                    "caller",
                    () -> bean.async(() -> CompletableFuture.completedFuture(seen.after(attached.join())))
                            .thenApply(seen::after));
            attached.complete("done");
            stage.join();
        });
    }

    @Test
    void aMethodThatReturnsTheFutureOfAnAsyncMethod() {
        Plain other = application.getBean("plain", Plain.class);
        compare(List.of("task", "task"), (bean, seen) -> {
            CompletableFuture<String> attached = new CompletableFuture<>();
            CompletableFuture<?> stage = on(
                    "caller",
                    () -> bean.future(() ->
                                    other.async(() -> CompletableFuture.completedFuture(seen.after(attached.join()))))
                            .thenApply(seen::after));
            attached.complete("done");
            stage.join();
        });
    }

    @Test
    void aFutureMethodThatAnEventLoopCalls() {
        compare(
                List.of("loop", "loop"),
                (bean, seen) -> onEventLoop(() -> bean.future(() -> CompletableFuture.completedFuture(seen.now()))
                                .thenApply(seen::after))
                        .join());
    }

    @Test
    void aMonoThatEmitsAtItsSubscription() {
        compare(List.of("caller", "subscriber", "subscriber"), (bean, seen) -> {
            Mono<?> mono = on("caller", () -> bean.mono(() -> seen.after(Mono.fromSupplier(seen::now))));
            on("subscriber", () -> mono.map(seen::after).toFuture()).join();
        });
    }

    @Test
    void aMonoThatAnotherThreadCompletes() {
        compare(List.of("worker"), (bean, seen) -> {
            CompletableFuture<MonoSink<String>> work = new CompletableFuture<>();
            Mono<?> mono = on("caller", () -> bean.mono(() -> Mono.<String>create(work::complete)));
            CompletableFuture<?> end =
                    on("subscriber", () -> mono.map(seen::after).toFuture());
            MonoSink<String> sink = work.join();
            on("worker", () -> {
                sink.success("done");
                return sink;
            });
            end.join();
        });
    }

    @Test
    void aFluxThatFails() {
        compare(List.of("caller", "subscriber", "subscriber"), (bean, seen) -> {
            Flux<String> flux = on(
                    "caller",
                    () -> bean.flux(
                            () -> seen.after(Flux.just("first").concatWith(Mono.error(new IllegalStateException())))));
            on(
                            "subscriber",
                            () -> flux.map(seen::after)
                                    .onErrorResume(failure -> Mono.just(seen.now()))
                                    .then()
                                    .toFuture())
                    .join();
        });
    }

    @Test
    void theContextOfReactor() {
        compare(
                List.of("subscriber"),
                (bean, seen) -> bean.mono(() -> Mono.deferContextual(context -> Mono.just(context.<String>get(KEY))))
                        .doOnNext(seen.contexts::add)
                        .contextWrite(Context.of(KEY, "subscriber"))
                        .block(PATIENCE));
    }

    @Test
    void aCallThatIsSkippedTimesOutOrLosesItsLockEndsInTheContextOfItsSubscriber() throws Exception {
        Refusing bean = application.getBean(Refusing.class);
        Seen seen = new Seen();

        application.getBean(LockManager.class).lock("taken").run(PATIENCE, lease -> {
            for (Flux<String> call :
                    List.of(bean.skipped().flux(), bean.timedOut(), bean.lost().flux())) {
                on(
                                "subscriber",
                                () -> call.doOnTerminate(seen::now)
                                        .onErrorComplete()
                                        .then()
                                        .toFuture())
                        .join();
            }
        });

        assertThat(seen.contexts).containsExactly("subscriber", "subscriber", "subscriber");
    }

    @Test
    void aFutureThatWaitedContinuesInTheContextOfItsEventLoop() throws Exception {
        Refusing bean = application.getBean(Refusing.class);
        Seen seen = new Seen();

        application
                .getBean(LockManager.class)
                .lock("taken")
                .call(PATIENCE, lease -> onEventLoop(() -> bean.waiting().thenApply(seen::after)))
                .join();

        assertThat(seen.contexts).containsExactly("loop");
    }

    /** A new thread of Reactor inherits the class loader of the thread that schedules, and keeps it for the tasks of others. */
    @Test
    void reactorGetsItsTasksFromThreadsWithTheClassLoaderOfTheApplication() {
        Set<ClassLoader> scheduling = ConcurrentHashMap.newKeySet();
        Schedulers.onScheduleHook(KEY, task -> {
            boolean isScheduled = StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getClassName().endsWith(".BoundedElasticScheduler")));
            if (isScheduled) {
                scheduling.add(Thread.currentThread().getContextClassLoader());
            }
            return task;
        });
        try {
            Mono<String> mono = application.getBean(WithLock.class).mono(() -> Mono.just("done"));
            on("foreign", mono::toFuture).join();
        } finally {
            Schedulers.resetOnScheduleHook(KEY);
        }

        assertThat(scheduling).containsExactly(WithLock.class.getClassLoader());
    }

    private static void compare(List<String> expected, BiConsumer<Plain, Seen> scenario) {
        Seen withoutLock = new Seen();
        Seen withLock = new Seen();

        scenario.accept(application.getBean("plain", Plain.class), withoutLock);
        scenario.accept(application.getBean(WithLock.class), withLock);

        assertThat(withoutLock.contexts).as("without the lock").isEqualTo(expected);
        assertThat(withLock.contexts).as("with the lock").isEqualTo(expected);
    }

    /** The contexts of the places that a scenario passes. A context is one name if all its parts have that name. */
    private static final class Seen {

        private final List<String> contexts = new CopyOnWriteArrayList<>();

        String now() {
            Observation observation = OBSERVATIONS.getCurrentObservation();
            List<String> parts = Stream.of(
                            Thread.currentThread().getContextClassLoader().getName(),
                            MDC.get(KEY),
                            TENANT.get(),
                            observation == null
                                    ? null
                                    : observation.getContext().getName())
                    .map(String::valueOf)
                    .toList();
            contexts.add(Set.copyOf(parts).size() == 1 ? parts.get(0) : parts.toString());
            return "seen";
        }

        <T> T after(T value) {
            now();
            return value;
        }
    }

    private static final class EventLoop extends Thread implements NonBlocking {
        EventLoop(Runnable task) {
            super(task);
        }
    }

    private static <T> T on(String context, Supplier<T> code) {
        return CompletableFuture.supplyAsync(code, task -> new Thread(() -> inContext(context, task)).start())
                .join();
    }

    private static <T> T onEventLoop(Supplier<T> code) {
        return CompletableFuture.supplyAsync(code, task -> new EventLoop(() -> inContext("loop", task)).start())
                .join();
    }

    /** For a thread that ends after the task. */
    private static void inContext(String name, Runnable task) {
        Thread.currentThread()
                .setContextClassLoader(new ClassLoader(name, ThreadContextTest.class.getClassLoader()) {});
        MDC.put(KEY, name);
        TENANT.set(name);
        Observation.createNotStarted(name, OBSERVATIONS).observe(task);
    }
}

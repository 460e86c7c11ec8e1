// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.sentinel;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.memory.VirtualClock;
import io.polylock.redis.internal.sentinel.Sentinel.Master;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;

/** Three sentinels whose answers a test sets, and a locator that asks them in virtual time. */
final class ScriptedSentinels implements AutoCloseable {

    static final Duration LIMIT = Duration.ofSeconds(2);
    static final Host FIRST = host("first");
    static final Host SECOND = host("second");
    static final Host THIRD = host("third");
    static final Host MASTER = host("master");
    static final Host OTHER = host("other");

    final VirtualClock clock = new VirtualClock();

    /** The sentinels that requests have asked, in their order. */
    final List<Host> asked = new CopyOnWriteArrayList<>();

    /** The sentinels that the watch has asked. */
    final List<Host> watched = new CopyOnWriteArrayList<>();

    final List<Host> announced = new CopyOnWriteArrayList<>();
    final Set<Host> withoutQuorum = ConcurrentHashMap.newKeySet();
    final MasterLocator locator;

    private final BackendThreads threads = new BackendThreads("test", clock);
    private final Map<Host, Function<Deadline, Master>> answers = new ConcurrentHashMap<>();
    private final Set<Host> hasWatch = ConcurrentHashMap.newKeySet();
    private volatile boolean watchIsBlind = true;

    /** All sentinels name {@link #MASTER} in epoch 5. */
    ScriptedSentinels() {
        name(MASTER, 5, FIRST, SECOND, THIRD);
        locator = new MasterLocator(
                threads,
                List.of(FIRST, SECOND, THIRD),
                "orders",
                host -> new Client(host, hasWatch.add(host) ? watched : asked));
        locator.addListener(announced::add);
    }

    void name(Host master, long epoch, Host... sentinels) {
        Stream.of(sentinels).forEach(each -> answers.put(each, deadline -> new Master(master, epoch)));
    }

    void fail(Outcome outcome, Host... sentinels) {
        Stream.of(sentinels)
                .forEach(each -> answers.put(each, deadline -> {
                    throw new LockBackendException(outcome, each + " fails");
                }));
    }

    void silence(Host... sentinels) {
        Stream.of(sentinels)
                .forEach(each -> answers.put(each, deadline -> {
                    threads.await(new CompletableFuture<>(), threads.remaining(deadline));
                    throw new LockBackendException(Outcome.NOT_APPLIED, each + " is silent");
                }));
    }

    /** Until this call, the watch hears the known master from each sentinel, so that only requests find a change. */
    void showAnswersToTheWatch() {
        watchIsBlind = false;
    }

    /** Finds the first master, and forgets the questions for it. */
    void connect() {
        assertThat(master()).isEqualTo(MASTER);
        asked.clear();
        announced.clear();
    }

    Host master() {
        return Futures.resultOf(request(LIMIT));
    }

    /** Lets time pass until a request for the master has ended. */
    CompletableFuture<Host> request(Duration limit) {
        CompletableFuture<Host> master = clock.fork(() -> locator.master(threads.deadlineIn(limit)));
        assertThat(clock.advanceUntil(master, limit))
                .as("the request ends by its deadline")
                .isTrue();
        return master;
    }

    long millis() {
        return Duration.ofNanos(clock.nanoTime()).toMillis();
    }

    @Override
    public void close() {
        locator.close();
        threads.close();
        clock.advance(Duration.ofMinutes(1));
    }

    private static Host host(String name) {
        return new Host(name, OptionalInt.of(1));
    }

    private final class Client implements Sentinel {

        private final Host address;
        private final List<Host> questions;

        Client(Host address, List<Host> questions) {
            this.address = address;
            this.questions = questions;
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // the list tells whose client this is
        public Master master(Deadline deadline) {
            questions.add(address);
            return questions == watched && watchIsBlind
                    ? locator.known().orElseThrow()
                    : Objects.requireNonNull(answers.get(address)).apply(deadline);
        }

        @Override
        public boolean hasQuorum(Deadline deadline) {
            return !withoutQuorum.contains(address);
        }

        @Override
        public void close() {}
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A quorum of {@code memory:} stores with the default options, whose requests take a time on a virtual clock to arrive. */
final class VirtualQuorum implements AutoCloseable {

    static final Duration TTL = Duration.ofSeconds(30);
    static final Duration LIMIT = Duration.ofSeconds(2);
    static final Duration NEVER = Duration.ofDays(1);

    final VirtualClock clock = new VirtualClock();
    final List<String> events = new CopyOnWriteArrayList<>();

    /** Each request that was sent to a node, as the name of its operation and the number of the node. */
    final List<String> requests = new CopyOnWriteArrayList<>();

    private final List<MemoryStore> stores;
    private final Map<String, Duration> delays = new ConcurrentHashMap<>();
    private final Map<Integer, InterceptedBackend.Interceptor> faults = new ConcurrentHashMap<>();
    private final LockClock.Workers network = clock.newWorkers("network");
    private final List<RedlockBackend> clients = new ArrayList<>();

    VirtualQuorum(int nodes) {
        stores = Stream.generate(() -> MemoryStore.on(clock)).limit(nodes).toList();
        stores.forEach(store -> MemoryLockBackend.of(store)
                .feature(QuorumMember.class)
                .orElseThrow()
                .vouch(LIMIT));
    }

    static LockRequest request(String name) {
        return new LockRequest(new LockName(name), OwnerToken.random(), "", TTL, LIMIT);
    }

    RedlockBackend open() {
        return open(RedlockOptions.DEFAULTS, IntStream.range(0, stores.size()).toArray());
    }

    RedlockBackend open(RedlockOptions options, int... nodes) {
        RedlockListener listener = InterceptedBackend.proxy(RedlockListener.class, (method, arguments) -> {
            events.add(method.getName() + " " + Arrays.toString(arguments));
            return null;
        });
        RedlockBackend client = RedlockBackend.of(
                Arrays.stream(nodes).mapToObj(Link::new).toList(), options.withListener(listener), clock);
        clients.add(client);
        return client;
    }

    MemoryStore store(int node) {
        return stores.get(node);
    }

    /** Asks a node directly. */
    LockBackend node(int node) {
        return MemoryLockBackend.of(stores.get(node));
    }

    /** The nodes on which a lock is taken. */
    List<Integer> nodesWith(String name) {
        return IntStream.range(0, stores.size())
                .filter(node -> node(node)
                        .feature(Inspection.class)
                        .orElseThrow()
                        .inspect(new LockName(name), LIMIT)
                        .isPresent())
                .boxed()
                .toList();
    }

    /** Delays the later requests to a node. A request that does not arrive within its timeout is lost. */
    void delay(int node, Duration delay, String... operations) {
        for (String operation :
                operations.length > 0 ? operations : new String[] {"join", "confirm", "renew", "release"}) {
            delays.put(operation + " " + node, delay);
        }
    }

    void refuse(int node) {
        faults.put(node, (operation, bound) -> {
            throw new LockBackendException(Outcome.REFUSED, "wrong password");
        });
    }

    /** Lets a node fail the requests that need memory. */
    void fill(int node) {
        faults.put(node, (operation, bound) -> {
            if (operation.equals("join") || operation.equals("exchangeSettings")) {
                throw new LockBackendException(Outcome.NOT_APPLIED, "out of memory");
            }
        });
    }

    void repair(int node) {
        faults.remove(node);
    }

    /** Runs a blocking call while time passes. */
    <T> T run(Callable<T> call) throws Exception {
        return clock.join(clock.fork(call), LIMIT.multipliedBy(2));
    }

    /** Returns the time that a blocking call takes. */
    Duration timeOf(Callable<?> call) throws Exception {
        return run(() -> {
            long start = clock.nanoTime();
            call.call();
            return Duration.ofNanos(clock.nanoTime() - start);
        });
    }

    LockRequest acquire(LockBackend client, String name) throws Exception {
        LockRequest request = request(name);
        assertThat(run(() -> client.tryAcquire(request))).isInstanceOf(Acquisition.Granted.class);
        return request;
    }

    @Override
    public void close() {
        clock.advance(LIMIT.multipliedBy(3));
        clients.forEach(RedlockBackend::close);
        network.close();
    }

    private final class Link implements LockBackend {

        private final int number;
        private final LockBackend node;

        Link(int number) {
            this.number = number;
            this.node = InterceptedBackend.withAsyncRequests(stores.get(number), (operation, bound) -> {
                Optional.ofNullable(faults.get(number)).ifPresent(fault -> fault.before(operation, bound));
            });
        }

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            return node.tryAcquire(request);
        }

        @Override
        public Ownership renew(LockRequest request) {
            return node.renew(request);
        }

        @Override
        public Ownership release(LockRequest request) {
            return node.release(request);
        }

        @Override
        public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
            return node.feature(type)
                    .map(feature -> InterceptedBackend.proxy(type, (method, arguments) -> {
                        if (method.getName().equals("backend")) {
                            return this;
                        }
                        String request = method.getName() + " " + number;
                        requests.add(request);
                        return delays.containsKey(request) && type == AsyncQuorumMember.class
                                ? later(
                                        Objects.requireNonNull(delays.get(request)),
                                        InterceptedBackend.answerWithin(arguments),
                                        () -> (CompletionStage<?>) method.invoke(feature, arguments))
                                : method.invoke(feature, arguments);
                    }));
        }

        private CompletableFuture<Object> later(Duration delay, Duration limit, Callable<CompletionStage<?>> request) {
            CompletableFuture<Object> arrival = new CompletableFuture<>();
            network.after(delay.compareTo(limit) < 0 ? delay : limit, () -> arrival.complete(delay));
            return arrival.thenCompose(arrived -> {
                if (delay.compareTo(limit) >= 0) {
                    throw new LockBackendException(Outcome.UNKNOWN, "no answer");
                }
                return assertDoesNotThrow(request::call).thenApply(answer -> answer);
            });
        }

        @Override
        public void close() {}

        @Override
        public String toString() {
            return "node " + number;
        }
    }
}

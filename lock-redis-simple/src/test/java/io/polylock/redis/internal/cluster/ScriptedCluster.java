// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.memory.VirtualClock;
import io.polylock.redis.internal.execution.NodeExecutor;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.ScriptResult;
import io.polylock.redissupport.internal.Slots;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.exceptions.JedisAskDataException;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisMovedDataException;

/** Nodes whose answers a test sets, and the routing of a backend to them in virtual time. One master has all slots. */
final class ScriptedCluster implements AutoCloseable {

    static final Duration LIMIT = Duration.ofSeconds(2);
    static final Host A = new Host("a", OptionalInt.of(1));
    static final Host B = new Host("b", OptionalInt.of(1));
    static final Host C = new Host("c", OptionalInt.of(1));
    static final Script.Call CALL = new Script.Call(
            Script.of("return 1"),
            List.of("{x}", "{x}optional"),
            1,
            List.of(),
            Script.Route.OWNER,
            LeaseStep.Other.NONE);
    static final int SLOT = Slots.of("{x}");

    /** A script that has reached a node. */
    record Attempt(Host node, long millis, Script.Call call) {}

    final VirtualClock clock = new VirtualClock();
    final BackendThreads threads = new BackendThreads("test", clock);
    final List<Attempt> attempts = new CopyOnWriteArrayList<>();

    /** The nodes that were asked for the slots. */
    final List<Host> queries = new CopyOnWriteArrayList<>();

    final ClusterTopology topology = new ClusterTopology(threads, List.of(A, B, C), (node, _) -> new Node(node));
    final ClusterScriptExecutor executor = new ClusterScriptExecutor(threads, topology);

    private final Map<Host, Function<Deadline, Object>> slots = new ConcurrentHashMap<>();
    private final Map<Host, Queue<LockBackendException>> failures = new ConcurrentHashMap<>();

    /** All nodes name {@link #A} as the master. */
    ScriptedCluster() {
        report(slots("", A), A, B, C);
    }

    /** The reply to CLUSTER SLOTS. The ids of the nodes begin with the name of their cluster. */
    static Object slots(String cluster, Host... masterAndReplicas) {
        List<Object> range = new ArrayList<>(List.of(0L, Slots.COUNT - 1L));
        for (Host node : masterAndReplicas) {
            range.add(List.of(node.name().getBytes(UTF_8), 1L, (cluster + node.name()).getBytes(UTF_8)));
        }
        return List.of(range);
    }

    static LockBackendException moved(Host target) {
        return RedisErrors.refused(
                "node", new JedisMovedDataException("MOVED " + SLOT, new HostAndPort(target.name(), 1), SLOT));
    }

    static LockBackendException ask(Host target) {
        return RedisErrors.refused(
                "node", new JedisAskDataException("ASK " + SLOT, new HostAndPort(target.name(), 1), SLOT));
    }

    static LockBackendException error(String reply) {
        return RedisErrors.refused("node", new JedisDataException(reply));
    }

    static LockBackendException unreachable() {
        return RedisErrors.noConnection("node", new ConnectException("Connection refused"));
    }

    static LockBackendException noAnswer() {
        return RedisErrors.noAnswer("node", new SocketTimeoutException());
    }

    void report(Object reply, Host... nodes) {
        Stream.of(nodes).forEach(node -> slots.put(node, deadline -> reply));
    }

    /** The nodes do not answer CLUSTER SLOTS. */
    void silence(Host... nodes) {
        Stream.of(nodes)
                .forEach(node -> slots.put(node, deadline -> {
                    threads.await(new CompletableFuture<>(), threads.remaining(deadline));
                    throw noAnswer();
                }));
    }

    /** The next scripts on a node fail. Later ones return the address of the node. */
    void fail(Host node, int times, LockBackendException failure) {
        failuresOf(node).addAll(Collections.nCopies(times, failure));
    }

    /** Reads the slots for the first time, and waits until they may be read again. */
    void connect() {
        assertThat(await(() -> topology.master(SLOT, threads.deadlineIn(LIMIT))))
                .isEqualTo(A);
        clock.advance(Duration.ofMillis(100));
        queries.clear();
    }

    <T> T await(Callable<T> request) {
        return await(clock.fork(request));
    }

    <T> T await(CompletableFuture<T> request) {
        assertThat(clock.advanceUntil(request, LIMIT))
                .as("the request ends by its deadline")
                .isTrue();
        return Futures.resultOf(request);
    }

    List<Host> nodesOfAttempts() {
        return attempts.stream().map(Attempt::node).toList();
    }

    long millis() {
        return Duration.ofNanos(clock.nanoTime()).toMillis();
    }

    @Override
    public void close() {
        executor.close();
        threads.close();
        clock.advance(Duration.ofMinutes(1));
    }

    private Queue<LockBackendException> failuresOf(Host node) {
        return failures.computeIfAbsent(node, _ -> new ConcurrentLinkedQueue<>());
    }

    private final class Node implements NodeExecutor {

        private final Host address;

        Node(Host address) {
            this.address = address;
        }

        @Override
        public Object run(Script.Call call, QueueKind queue, Deadline deadline) {
            if (threads.remaining(deadline).isZero()) {
                throw new LockBackendException(Outcome.NOT_APPLIED, "no time is left");
            }
            attempts.add(new Attempt(address, millis(), call));
            LockBackendException failure = failuresOf(address).poll();
            if (failure != null) {
                throw failure;
            }
            return address;
        }

        @Override
        public CompletableFuture<Object> submit(Script.Call call, QueueKind queue, Deadline deadline) {
            // as in a queue, the failure passes a further stage
            return Futures.of(() -> run(call, queue, deadline)).thenApply(reply -> reply);
        }

        @Override
        public List<ScriptResult> runAll(List<Script.Call> calls, Deadline deadline) {

            return calls.stream()
                    .map(call -> ScriptResult.of(() -> run(call, QueueKind.HOLDER, deadline)))
                    .toList();
        }

        @Override
        public Object query(CommandArguments command, Deadline deadline) {
            queries.add(address);
            return Objects.requireNonNull(slots.get(address)).apply(deadline);
        }

        @Override
        public String serverName() {
            return address.toString();
        }

        @Override
        public void close() {}
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.polylock.engine.internal.support.Futures;
import io.polylock.redissupport.internal.Slots;
import io.polylock.redissupport.internal.master.RoundTrip;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.redisson.Redisson;
import org.redisson.RedissonObject;
import org.redisson.RedissonShardedTopic;
import org.redisson.RedissonTopic;
import org.redisson.api.BatchOptions;
import org.redisson.api.NodeType;
import org.redisson.api.RFuture;
import org.redisson.api.RTopic;
import org.redisson.api.RedissonClient;
import org.redisson.api.options.ObjectParams;
import org.redisson.api.options.OptionalOptions;
import org.redisson.client.RedisNodeNotFoundException;
import org.redisson.client.RedisRedirectException;
import org.redisson.client.RedisRetryException;
import org.redisson.client.codec.LongCodec;
import org.redisson.client.codec.StringCodec;
import org.redisson.client.protocol.RedisCommand;
import org.redisson.client.protocol.convertor.Convertor;
import org.redisson.command.CommandAsyncExecutor;
import org.redisson.command.CommandBatchService;
import org.redisson.config.Config;
import org.redisson.config.DefaultNameMapper;
import org.redisson.config.MasterSlaveServersConfig;
import org.redisson.connection.MasterSlaveEntry;

/**
 * Access to Redisson's non-public API. {@code RedissonAssumptionsIT} fails if a new version changes it. Thread-safe.
 */
public final class RedissonInternals {

    /** How late Redisson's timers may be. A request that ends so much earlier can still report that it was never sent. */
    public static final Duration TIMER_DELAY = Duration.ofMillis(200);

    private static final RedisCommand<Object> EVALSHA = new CommandWithoutRetry("EVALSHA");
    private static final RedisCommand<Object> EVAL = new CommandWithoutRetry("EVAL");
    private static final Pattern CLIENT_NAME = Pattern.compile("[!-~]*");

    private final Redisson client;
    private final MappedKeys keys;
    private final Config config;

    /** A command that Redisson does not send again if the answer is missing. */
    private static final class CommandWithoutRetry extends RedisCommand<Object> {

        private CommandWithoutRetry(String name) {
            super(name);
        }

        @Override
        public boolean isNoRetry() {
            return true;
        }
    }

    /**
     * A script that was sent.
     *
     * @param onMissingAnswer closes its connection, if that is silent
     * @param replicas present if {@code WAIT} follows the script; completes with the number of replicas that acknowledged its writes,
     *     or with {@link WaitArgument#NOT_ASKED}
     */
    public record Sent(
            ScriptRequest request,
            CompletableFuture<?> reply,
            SendGuard guard,
            Runnable onMissingAnswer,
            Optional<CompletableFuture<Integer>> replicas) {}

    private RedissonInternals(Redisson client) {
        this.client = client;
        this.config = client.getConfig();
        this.keys = new MappedKeys(name -> ((RedissonObject) client.getLock(name.value())).getRawName());
        if (executor().getServiceManager().getNameMapper().getClass() == DefaultNameMapper.class) {
            keys.expectUnchangedNames();
        }
    }

    /**
     * Gives access to a client.
     *
     * @throws IllegalArgumentException if the client is a wrapper, or has a name that no server accepts
     */
    public static RedissonInternals of(RedissonClient client) {
        if (!(client instanceof Redisson known)) {
            throw new IllegalArgumentException(
                    "the client must be what Redisson.create() returns, not a wrapper around it, but was a "
                            + client.getClass().getName());
        }
        RedissonInternals internals = new RedissonInternals(known);
        String name = internals.executor().getServiceManager().getConfig().getClientName();
        if (name != null && !CLIENT_NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the clientName of a Redisson client must be visible ASCII characters without blanks, or the server"
                            + " refuses its connections");
        }
        return internals;
    }

    /** The key at which an {@code RLock} of this name has its record. */
    public String key(LockName name) {
        return keys.of(name);
    }

    public MappedKeys keys() {
        return keys;
    }

    /** True if {@code RLock}s publish their releases with sharded pub/sub. */
    public boolean isSharded() {
        return executor().getConnectionManager().getSubscribeService().isShardingSupported();
    }

    /** The release channel of an {@code RLock}. */
    public RTopic channel(String name) {
        return isSharded()
                ? RedissonShardedTopic.createRaw(LongCodec.INSTANCE, executor(), name)
                : RedissonTopic.createRaw(LongCodec.INSTANCE, executor(), name);
    }

    /** The number of channels to which the client can be subscribed at a time, if they are spread evenly over the masters. */
    public long subscriptionCapacity() {
        MasterSlaveServersConfig servers = executor().getServiceManager().getConfig();
        return (long) servers.getSubscriptionConnectionPoolSize()
                * servers.getSubscriptionsPerConnection()
                * Math.max(1, executor().getConnectionManager().getEntrySet().size());
    }

    /** True from the start of the client's shutdown. */
    public boolean isShutDown() {
        return client.isShuttingDown();
    }

    /** The most connections to one master. */
    public int poolSize() {
        return executor().getServiceManager().getConfig().getMasterConnectionPoolSize();
    }

    /** True if the client connects with its first request. */
    public boolean isLazy() {
        return config.isLazyInitialization();
    }

    /** Connects, and blocks the thread until then. */
    public void connect() {
        try {
            executor().getConnectionManager().getEntrySet();
        } catch (RuntimeException e) {
            RememberedMaster.forget(executor().getConnectionManager(), e);
            throw e;
        }
    }

    /** False if the application has switched the wait for replicas off. */
    public boolean checksReplicas() {
        return config.isCheckLockSyncedSlaves();
    }

    public boolean isOneServer() {
        return config.isSingleConfig();
    }

    public boolean hasSentinels() {
        return config.isSentinelConfig();
    }

    public boolean isCluster() {
        return config.isClusterConfig();
    }

    /** How long an {@code RLock} waits for its replicas. At least 1 ms, because 0 means no timeout to the server. */
    public Duration replicasWithin() {
        return Duration.ofMillis(Math.max(1, config.getSlavesSyncTimeout()));
    }

    /** The number of available replicas that Redisson knows for the master of a key. */
    public int knownReplicas(String key) {
        return master(key)
                .map(master -> (int) master.getAllEntries().stream()
                        .filter(node -> node.getNodeType() == NodeType.SLAVE && !node.isFreezed())
                        .count())
                .orElse(0);
    }

    public Optional<InetSocketAddress> masterAddress(String key) {
        return master(key).map(master -> master.getClient().getAddr());
    }

    /** The connections to the master of a key. None after the client was shut down, because its network threads then reject tasks. */
    public BrokenConnections connections(String key) {
        return master(key)
                .filter(_ -> !isShutDown())
                .map(master -> master.getEntry(master.getClient()))
                .map(node -> node.getConnectionsHolder())
                .map(pool -> new BrokenConnections(pool.getAllConnections(), pool.getFreeConnections()))
                .orElse(new BrokenConnections(List.of(), List.of()));
    }

    /** The answer of the master of a key, on a connection of the pool. */
    public Future<?> ask(ProbeCommand command, String key) {
        return Futures.started(() -> executor()
                .writeAsync(key, StringCodec.INSTANCE, new CommandWithoutRetry(command.name()), command.arguments()));
    }

    /** One slot of each master that has any, by its address. */
    public SortedMap<String, Integer> slotsOfMasters() {
        SortedMap<String, Integer> slots = new TreeMap<>();
        for (int slot = 0; slot < Slots.COUNT; slot++) {
            MasterSlaveEntry entry = executor().getConnectionManager().getWriteEntry(slot);
            if (entry != null) {
                slots.putIfAbsent(entry.getClient().getAddr().toString(), slot);
            }
        }
        return slots;
    }

    public Sent sendDigest(ScriptRequest request) {
        return send(EVALSHA, request.call().script().digest(), request);
    }

    public Sent sendText(ScriptRequest request) {
        return send(EVAL, request.call().script().text(), request);
    }

    /**
     * Sends a request. It is repeated until shortly before the deadline as long as it gets no working connection, and never after
     * it was written. If it is cancelled before it got a connection, it is not sent.
     */
    private Sent send(RedisCommand<Object> command, String script, ScriptRequest request) {
        RetrySchedule schedule = RetrySchedule.until(request.deadline().minus(TIMER_DELAY));
        OptionalOptions options = OptionalOptions.defaults()
                .timeout(Duration.ofMillis(RetrySchedule.timeoutMillis(request.deadline())))
                .retryAttempts(schedule.retries())
                .retryDelay(schedule::delay);
        CommandAsyncExecutor target = executor().copy((ObjectParams) options);
        String key = request.call().lockKey();
        return write(script, request, parameters -> target.writeAsync(key, StringCodec.INSTANCE, command, parameters));
    }

    /**
     * Sends scripts by their digests in one request, all to the master of the first, because Redisson would report the failure of one
     * master as that of all. A batch cannot carry the text of a script: Redisson would replace it by the digest, also after the server
     * has lost the script.
     *
     * @param wait a {@code WAIT} that follows the scripts on the same connection
     */
    public List<Sent> sendDigests(List<ScriptRequest> requests, Deadline deadline, Optional<RoundTrip.Wait> wait) {
        CommandBatchService batch = executor()
                .createCommandBatchService(BatchOptions.defaults()
                        .retryAttempts(0)
                        .responseTimeout(RetrySchedule.timeoutMillis(deadline), TimeUnit.MILLISECONDS));
        Optional<MasterSlaveEntry> master = master(requests.getFirst().call().lockKey());
        List<Sent> written = requests.stream()
                .map(request -> write(
                        request.call().script().digest(),
                        request,
                        parameters -> batch.writeAsync(
                                master.orElseThrow(() -> new RedisNodeNotFoundException("the lock has no master")),
                                StringCodec.INSTANCE,
                                EVALSHA,
                                parameters)))
                .toList();
        Runnable onMissingAnswer = once(written.getFirst().onMissingAnswer);
        List<Sent> sent = new ArrayList<>(written.size());
        for (Sent each : written) {
            each.guard.rejectAfterErrorOf(each.reply);
            Optional<CompletableFuture<Integer>> replicas = wait.map(_ -> new CompletableFuture<>());
            sent.add(new Sent(each.request, each.reply, each.guard, onMissingAnswer, replicas));
        }
        if (master.isPresent() && wait.isPresent()) {
            WaitArgument replicas = new WaitArgument(sent, wait.get().replicas());
            RedisCommand<Integer> command = new RedisCommand<>("WAIT", (Convertor<Integer>) replicas::answered);
            Future<?> _ = batch.writeAsync(
                    master.get(),
                    StringCodec.INSTANCE,
                    command,
                    replicas,
                    wait.get().within().toMillis());
        }
        execute(batch, sent);
        return sent;
    }

    private static Runnable once(Runnable action) {
        AtomicBoolean done = new AtomicBoolean();
        return () -> {
            if (!done.getAndSet(true)) {
                action.run();
            }
        };
    }

    private static void execute(CommandBatchService batch, List<Sent> scripts) {
        Future<?> _ = Futures.started(batch::executeAsync).whenComplete((_, failure) -> {
            if (failure == null) {
                scripts.forEach(
                        script -> script.replicas.ifPresent(replicas -> replicas.complete(WaitArgument.NOT_ASKED)));
            } else {
                failOpenReplies(scripts, failure);
            }
        });
    }

    /**
     * Redisson leaves a reply open after a redirection or an error that it could retry, such as LOADING, and fails only the batch. That
     * failure is the first error of any command, with the later ones suppressed. {@code WAIT} is the last command.
     */
    private static void failOpenReplies(List<Sent> scripts, Throwable failure) {
        List<Throwable> errors = Stream.concat(Stream.of(failure), Stream.of(failure.getSuppressed()))
                .toList();
        Throwable error = errors.stream()
                .filter(each -> each instanceof RedisRetryException || each instanceof RedisRedirectException)
                .findFirst()
                .orElse(failure);
        for (Sent script : scripts) {
            script.reply.completeExceptionally(error);
            script.replicas.ifPresent(replicas -> replicas.completeExceptionally(errors.getLast()));
        }
    }

    private Sent write(String script, ScriptRequest request, Function<Object[], RFuture<Object>> command) {
        ScriptCall call = request.call();
        SendGuard guard = new SendGuard(call.keys().size(), request.claim());
        List<Object> list =
                new ArrayList<>(2 + call.keys().size() + call.arguments().size());
        list.add(buffer(script));
        list.add(guard);
        call.keys().forEach(key -> list.add(buffer(key)));
        call.arguments().forEach(text -> list.add(buffer(text)));
        Object[] parameters = list.toArray();
        CompletableFuture<?> reply;
        try {
            reply = command.apply(parameters).toCompletableFuture();
        } catch (RuntimeException e) {
            reply = CompletableFuture.failedFuture(e);
        }
        return new Sent(
                request, reply, guard, () -> connections(call.lockKey()).closeSilent(parameters), Optional.empty());
    }

    /**
     * Redisson does not quote buffers in its messages, and owner tokens are among the parameters. It would also copy each text into a
     * pooled buffer on its network thread.
     */
    private static ByteBuf buffer(String parameter) {
        return Unpooled.wrappedBuffer(parameter.getBytes(UTF_8));
    }

    /** Empty while no master is known for the slot of a key. */
    private Optional<MasterSlaveEntry> master(String key) {
        return Optional.ofNullable(executor().getConnectionManager().getEntry(key));
    }

    private CommandAsyncExecutor executor() {
        return client.getCommandExecutor();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import io.polylock.internal.DaemonThreads;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.client.DefaultNettyHook;
import org.redisson.client.NettyHook;
import org.redisson.config.Config;

/**
 * A Redisson client that the backend has created. It does not keep the JVM alive: its threads are daemons, except for the timer
 * thread, which Redisson creates itself. So the backend closes the client when only that thread is left.
 */
public final class OwnedRedissonClient implements AutoCloseable {

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
    private static final String TIMER_THREAD = "redisson-timer";
    private static final String AFTER_MAIN_THREAD = "DestroyJavaVM";

    /** Not a pool of {@link BackendThreads}, because Redisson's configuration takes only an {@code ExecutorService}. */
    private final ExecutorService threads =
            Executors.newCachedThreadPool(task -> DaemonThreads.create("polylock-redisson", task));

    private final AtomicBoolean closed = new AtomicBoolean();
    private final RedissonClient client;

    public OwnedRedissonClient(Config config) {
        config.setExecutor(threads).setNettyExecutor(threads);
        if (config.getNettyHook() instanceof DefaultNettyHook) { // not if the configuration file names another one
            config.setNettyHook(new HandshakeMonitor());
        }
        config.setNettyHook(new LateChannels(config.getNettyHook(), closed));
        this.client = Redisson.create(config);
    }

    public RedissonClient client() {
        return client;
    }

    @Override
    public void close() {
        closed.set(true);
        try {
            client.shutdown();
        } finally {
            threads.shutdown();
        }
    }

    /** Closes the client when the application has ended, unless the threads of its backend are closed before. */
    public void closeAfterMain(BackendThreads backendThreads) {
        backendThreads.after(CHECK_INTERVAL, () -> {
            if (!isOnlyTheTimerLeft() || !backendThreads.tryCleanUp("close", this::close)) {
                closeAfterMain(backendThreads);
            }
        });
    }

    private static boolean isOnlyTheTimerLeft() {
        ThreadGroup all = Thread.currentThread().getThreadGroup();
        while (all.getParent() != null) {
            all = all.getParent();
        }
        Thread[] threads = new Thread[2 * all.activeCount() + 16];
        int found = all.enumerate(threads);
        boolean hasMainEnded = false;
        for (int i = 0; i < found; i++) {
            String name = threads[i].getName();
            hasMainEnded |= name.equals(AFTER_MAIN_THREAD);
            if (!threads[i].isDaemon() && !name.startsWith(TIMER_THREAD) && !name.equals(AFTER_MAIN_THREAD)) {
                return false;
            }
        }
        return hasMainEnded;
    }

    /**
     * Closes the connections that a shutdown would leave open for ever. Redisson may still reconnect after Netty has closed its
     * channels, and Netty 4.2 does not close those of an event loop that is running a task when the shutdown begins.
     */
    record LateChannels(NettyHook next, AtomicBoolean closed) implements NettyHook {

        @Override
        public void afterBoostrapInitialization(Bootstrap bootstrap) {
            next.afterBoostrapInitialization(bootstrap);
        }

        @Override
        public void afterChannelInitialization(Channel channel) {
            next.afterChannelInitialization(channel);
            if (closed.get()) {
                var _ = channel.close();
            } else if (channel.eventLoop() instanceof SingleThreadEventExecutor loop) {
                Runnable close = () -> {
                    var _ = channel.close();
                };
                loop.addShutdownHook(close);
                Future<?> _ = channel.closeFuture().addListener(_ -> loop.removeShutdownHook(close));
            }
        }
    }
}

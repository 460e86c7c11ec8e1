// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import io.polylock.LockBackendException;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.SpringProperties;

/** Closes the connections of the locks while the application is stopped, because a checkpoint of the JVM allows no socket. */
public final class StoreLifecycle
        implements SmartLifecycle, SmartInitializingSingleton, ApplicationListener<ContextClosedEvent> {

    private final ApplicationContext context;
    private final LockConnections connections;
    private final Duration grace;
    private volatile Optional<ReopeningBackend> backend = Optional.empty();
    private volatile boolean running;

    public StoreLifecycle(ApplicationContext context, LockConnections connections, Duration grace) {
        this.context = context;
        this.connections = connections;
        this.grace = grace;
    }

    ReopeningBackend open(Supplier<LockBackend> opener) {
        ReopeningBackend opened = new ReopeningBackend(opener, connections::close);
        // A store in memory ends with its last client.
        backend = Optional.of(opened).filter(store -> !(store.opened() instanceof MemoryLockBackend));
        return opened;
    }

    /** Spring makes this checkpoint before it starts the beans, and so stops none. */
    @Override
    public void afterSingletonsInstantiated() {
        if ("onRefresh".equalsIgnoreCase(SpringProperties.getProperty("spring.context.checkpoint"))) {
            stop();
        }
    }

    @Override
    public void start() {
        running = true;
    }

    @Override
    public void stop() {
        running = false;
        try {
            if (backend.isPresent() && !backend.get().disconnect(Deadline.in(grace))) {
                LogFactory.getLog("io.polylock.spring.internal.store.StoreLifecycle")
                        .warn("Polylock keeps its connections in the stopped application, because calls still wait for"
                                + " locks: end them and each Leadership before a checkpoint");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Keeps the backend open for the beans that Spring destroys. Later, the beans that it is opened from may be gone. */
    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (event.getApplicationContext().equals(context)) {
            running = false;
            try {
                backend.ifPresent(ReopeningBackend::opened);
            } catch (LockBackendException e) {
                // The next request tries again and reports it. Other listeners must get the event.
            }
        }
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    /** Stops after all beans that may lock. */
    @Override
    public int getPhase() {
        return Integer.MIN_VALUE;
    }

    /** Spring pauses the unused contexts of tests, whose calls may wait for locks. */
    @Override
    public boolean isPauseable() {
        return false;
    }
}

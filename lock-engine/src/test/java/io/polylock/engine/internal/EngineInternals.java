// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.LockManager;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.lease.RenewalScheduler;
import io.polylock.engine.internal.queue.WaitQueues;
import io.polylock.engine.internal.support.Stripes;
import io.polylock.engine.internal.undo.UndoQueue;
import io.polylock.spi.OwnerToken;
import java.lang.reflect.Field;
import java.util.Map;

/** Reads private state of an engine that tests need to check. */
public final class EngineInternals {

    private static final Field CONTEXT = field(Engine.class, "context");
    private static final Field RUNNING_UNDOS = field(UndoQueue.class, "running");
    private static final Field UNDOS = field(RUNNING_UNDOS.getType(), "byOwner");
    private static final Field QUEUES = field(Engine.class, "waitQueues");
    private static final Field RENEWALS = field(Engine.class, "renewals");
    private static final Field ENGINE = field(DefaultLockManager.class, "engine");
    private static final Field LEASE = field(LeaseHandle.class, "lease");

    private EngineInternals() {}

    /** Returns the number of undos that have not ended. */
    public static int outstandingUndos(Engine engine) {
        return ((Map<?, ?>) read(UNDOS, read(RUNNING_UNDOS, context(engine).undoQueue()))).size();
    }

    public static int queues(LockManager manager) {
        return ((Stripes<?>) read(QUEUES, read(ENGINE, manager)))
                .all().stream().mapToInt(queues -> ((WaitQueues) queues).size()).sum();
    }

    /** Returns the number of batches of renewals. Each keeps its timer until it is due. */
    public static int renewalBatches(LockManager manager) {
        return renewalBatches((Engine) read(ENGINE, manager));
    }

    public static int renewalBatches(Engine engine) {
        return ((RenewalScheduler) read(RENEWALS, engine)).size();
    }

    public static OwnerToken ownerOf(LeaseHandle lease) {
        return ((ActiveLease) read(LEASE, lease)).request().owner();
    }

    private static EngineContext context(Engine engine) {
        return (EngineContext) read(CONTEXT, engine);
    }

    private static Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Field field(Class<?> owner, String name) {
        try {
            Field field = owner.getDeclaredField(name);
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException e) {
            throw new IllegalStateException(e);
        }
    }
}

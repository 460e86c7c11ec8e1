// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/**
 * The argument of a script call that gives the number of its keys, and decides whether the request counts as sent. Redisson's
 * exceptions do not tell that reliably, and it cannot cancel a batch. Thread-safe.
 *
 * <p>Redisson must read the length of each argument to write a request. If it reads the length first, the request is sent. If the
 * backend withdraws the request first, the argument is empty from then on, so the server rejects the call if it still arrives.
 */
public final class SendGuard extends UnpooledHeapByteBuf {

    private enum State {
        WAITING,
        SENT,
        WITHDRAWN
    }

    private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
    private final BooleanSupplier claim;
    private volatile BooleanSupplier hasFailed = () -> false;

    SendGuard(int keys, BooleanSupplier claim) {
        super(UnpooledByteBufAllocator.DEFAULT, Integer.toString(keys).getBytes(US_ASCII), Integer.MAX_VALUE);
        this.claim = claim;
    }

    /**
     * Empties the argument also after an error. If one script of a batch is redirected, Redisson sends all that have not succeeded again,
     * although their errors are reported already.
     */
    void rejectAfterErrorOf(CompletableFuture<?> reply) {
        // a cancellation may come in the middle of a write, and Redisson skips a cancelled script by itself
        hasFailed = () -> reply.isCompletedExceptionally() && !reply.isCancelled();
    }

    @Override
    public int readableBytes() {
        if (state.get() == State.WAITING && !claim.getAsBoolean()) {
            withdraw();
        }
        return decide(State.SENT) && !hasFailed.getAsBoolean() ? super.readableBytes() : 0;
    }

    /** Returns true if the script has not run and never will. Returns false if the request was sent. */
    public boolean withdraw() {
        return decide(State.WITHDRAWN);
    }

    private boolean decide(State wanted) {
        return state.compareAndSet(State.WAITING, wanted) || state.get() == wanted;
    }
}

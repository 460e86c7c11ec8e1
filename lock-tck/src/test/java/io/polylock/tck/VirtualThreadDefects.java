// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** Clients that work as long as virtual threads get a carrier. */
final class VirtualThreadDefects {

    private VirtualThreadDefects() {}

    /** Returns the client unchanged if the defect is of another kind. */
    static LockBackend add(DiskDefect defect, LockBackend backend) {
        return switch (defect) {
            case VIRTUAL_RENEWALS ->
                new DelegatingBackend(backend) {
                    @Override
                    public Ownership renew(LockRequest request) {
                        return onVirtualThread(() -> correct.renew(request));
                    }
                };
            case VIRTUAL_RELEASES ->
                new DelegatingBackend(backend) {
                    @Override
                    public Ownership release(LockRequest request) {
                        return onVirtualThread(() -> correct.release(request));
                    }
                };
            case VIRTUAL_HOUSEKEEPING -> new Housekeeping(backend);
            default -> backend;
        };
    }

    private static Ownership onVirtualThread(Supplier<Ownership> request) {
        return CompletableFuture.supplyAsync(request, Thread::startVirtualThread)
                .join();
    }

    /** Its virtual thread always owns the lock that renewals need, or stands in line for it. */
    private static final class Housekeeping extends DelegatingBackend {

        private final Lock connection = new ReentrantLock(true);
        private volatile boolean closed;

        Housekeeping(LockBackend correct) {
            super(correct);
            Thread.startVirtualThread(this::keepHouse);
        }

        private void keepHouse() {
            while (!closed) {
                connection.lock();
                try {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
                } finally {
                    connection.unlock();
                }
            }
        }

        @Override
        public Ownership renew(LockRequest request) {
            connection.lock();
            try {
                return correct.renew(request);
            } finally {
                connection.unlock();
            }
        }

        @Override
        public void close() {
            closed = true;
            super.close();
        }
    }
}

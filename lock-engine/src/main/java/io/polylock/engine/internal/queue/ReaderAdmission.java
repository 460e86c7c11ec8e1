// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.spi.ReadLeases;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/**
 * The readers of a queue that may ask without being first, because the lock is probably open to them. No reader is admitted behind a
 * writer. {@link WaitQueues} guards it.
 *
 * <p>Readers ask in parallel, as many as a group can have, until one of them is not granted. The next grant admits all again, so that
 * they follow a writer together. After a full group or a failure each grant admits only two more, so that few ask in vain.
 */
final class ReaderAdmission {

    private static final int CAUTIOUS_GROWTH = 2;

    /** An admission is valid for one round. Each request that is not granted increases this number, and so ends all admissions. */
    private int round = 1;

    private int admitted;
    private int mostAdmitted = ReadLeases.MAX_READERS;
    private int growthPerGrant = ReadLeases.MAX_READERS;

    /**
     * Admits readers from the front of the queue, up to the first writer or until the group would be full. Returns the newly admitted
     * ones.
     *
     * @param ownReaders the members of the group that belong to this manager
     */
    List<Waiter> admitMore(Collection<Waiter> waiters, int ownReaders) {
        int room = Math.min(mostAdmitted, ReadLeases.MAX_READERS - ownReaders) - admitted;
        if (room <= 0 || admitted == waiters.size()) {
            return List.of();
        }
        List<Waiter> more = new ArrayList<>();
        for (Waiter waiter : waiters) {
            if (!waiter.slot().isRead() || more.size() == room) {
                break;
            }
            if (!isAdmitted(waiter)) {
                waiter.admittedInRound = round;
                more.add(waiter);
            }
        }
        admitted += more.size();
        return Collections.unmodifiableList(more);
    }

    boolean isAdmitted(Waiter waiter) {
        return waiter.admittedInRound == round;
    }

    void requestStarted(Waiter waiter) {
        waiter.askedInRound = round;
    }

    /**
     * A grant lets more readers ask. It is ignored if another request was refused after this one began, because the lock may be closed
     * again.
     */
    void granted(Waiter reader) {
        if (reader.askedInRound == round) {
            mostAdmitted = Math.min(ReadLeases.MAX_READERS, mostAdmitted + growthPerGrant);
        }
    }

    void notGranted(AttemptResult result) {
        close();
        if (!(result instanceof AttemptResult.Contended contended)
                || contended.obstacle() == AttemptResult.Obstacle.READER_LIMIT) {
            growthPerGrant = CAUTIOUS_GROWTH;
        }
    }

    /** Ends all admissions, because a writer has the lock or is about to get it. */
    void close() {
        round++;
        admitted = 0;
        mostAdmitted = 0;
        growthPerGrant = ReadLeases.MAX_READERS;
    }

    void remove(Waiter waiter) {
        if (isAdmitted(waiter)) {
            admitted--;
        }
    }
}

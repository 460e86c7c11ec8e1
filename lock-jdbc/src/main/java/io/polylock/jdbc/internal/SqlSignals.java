// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.Optional;

/** The release signals of a database whose product may be unknown until the first connection. Thread-safe. */
public final class SqlSignals implements ReleaseSignals {

    private final DatabaseSelection database;

    public SqlSignals(DatabaseSelection database) {
        this.database = database;
    }

    @Override
    public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
        Deadline deadline = Deadline.in(answerWithin);
        return database.await(deadline).signals().watch(name, listener, Duration.ofNanos(deadline.remainingNanos()));
    }

    @Override
    public Optional<Duration> leftToOthers(LockName name) {
        return database.parts().flatMap(parts -> parts.signals().leftToOthers(name));
    }

    @Override
    public boolean passOn(LockName name, Duration answerWithin) {
        Deadline deadline = Deadline.in(answerWithin);
        return database.await(deadline).signals().passOn(name, Duration.ofNanos(deadline.remainingNanos()));
    }

    @Override
    public boolean hasForeignHolder(LockName name) {
        return database.parts()
                .filter(parts -> parts.signals().hasForeignHolder(name))
                .isPresent();
    }
}

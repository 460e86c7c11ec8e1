// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.signal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * Recognises the messages of this client's own releases on a release channel. They have the same content as those of other
 * clients, but messages arrive in the order in which they were sent. So while the message of an own release is expected, the
 * next message is taken for it. Thread-safe.
 */
final class OwnReleaseFilter {

    private final Duration longestDelay;

    @GuardedBy("this")
    private final Deque<OwnRelease> expected = new ArrayDeque<>();

    /**
     * Expects no message yet.
     *
     * @param longestDelay how long the message of a release is expected after the release began, and after its answer
     */
    OwnReleaseFilter(Duration longestDelay) {
        this.longestDelay = longestDelay;
    }

    /** To be called before a release is sent. */
    synchronized OwnRelease expect() {
        OwnRelease release = new OwnRelease();
        expected.add(release);
        return release;
    }

    /** Takes a message that has arrived for that of the next own release. Returns false if none is expected. */
    synchronized boolean matchNext() {
        expected.removeIf(release -> release.end.hasPassed());
        Optional<OwnRelease> first = Optional.ofNullable(expected.poll());
        first.ifPresent(release -> release.matched = true);
        return first.isPresent();
    }

    /** To be called after the connection broke, because expected messages may be lost. */
    synchronized void clear() {
        expected.clear();
    }

    /** A release of this client whose message is expected. */
    final class OwnRelease {

        // guarded by the filter, which the annotation cannot express for another instance
        private boolean matched;
        private Deadline end = Deadline.in(longestDelay);

        /** To be called when the release was answered: its message has arrived or arrives soon. */
        void answered() {
            synchronized (OwnReleaseFilter.this) {
                end = Deadline.in(longestDelay);
            }
        }

        /**
         * To be called if the release published no message, or one that must be signalled like that of another client. Returns
         * true if a message was taken for it, which must be signalled now.
         */
        boolean cancel() {
            synchronized (OwnReleaseFilter.this) {
                expected.remove(this);
                return matched && !matchNext();
            }
        }
    }
}

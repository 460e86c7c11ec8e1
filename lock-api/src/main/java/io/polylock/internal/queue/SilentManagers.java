// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.queue;

import io.polylock.internal.support.Fingerprint;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The locks for which a notified manager has not asked recently. This outlasts their queues, so that each new queue does not wait for
 * that manager again. {@link WaitQueues} guards it.
 */
final class SilentManagers {

    private final long periodNanos;

    /** By {@link Fingerprint}. The oldest entry comes first. */
    private final Map<Long, Long> noticedAt = new LinkedHashMap<>();

    SilentManagers(Duration period) {
        this.periodNanos = period.toNanos();
    }

    void add(LockName name, long now) {
        remove(name);
        noticedAt.put(Fingerprint.of(name), now);
    }

    void remove(LockName name) {
        noticedAt.remove(Fingerprint.of(name));
    }

    boolean contains(LockName name, long now) {
        Iterator<Long> oldest = noticedAt.values().iterator();
        while (oldest.hasNext() && now - oldest.next() >= periodNanos) {
            oldest.remove();
        }
        return noticedAt.containsKey(Fingerprint.of(name));
    }
}

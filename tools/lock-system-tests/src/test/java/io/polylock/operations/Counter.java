// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** A number that loses an update if two threads increment it at the same time. Thread-safe. */
final class Counter {

    private final AtomicInteger value = new AtomicInteger();
    private final Queue<Client> updaters = new ConcurrentLinkedQueue<>();

    void increment(Client client) {
        int read = value.get();
        Trial.take(Duration.ofMillis(30));
        value.set(read + 1);
        updaters.add(client);
    }

    long updatesOf(Client client) {
        return updaters.stream().filter(client::equals).count();
    }

    /** To be called after the last increment. */
    int lostUpdates() {
        return updaters.size() - value.get();
    }
}

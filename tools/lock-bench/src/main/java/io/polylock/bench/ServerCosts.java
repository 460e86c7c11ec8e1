// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.bench.LockClient.HeldLock;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Future;

/** Measures the work of the store while a client only waits for a lock, or only holds locks. */
final class ServerCosts {

    private ServerCosts() {}

    /** Holds a lock in this JVM while threads of the candidate's JVM wait for it. */
    static Map<Metric, Double> waiting(Setup setup, int threads, Duration time) throws Exception {
        String url = setup.store().url();
        String name = Loads.newName();
        try (LockClient holder = setup.candidate().open(url)) {
            HeldLock lock = holder.acquire(name);
            try {
                ServerUsage before = setup.store().usage();
                setup.client().run(client -> startWaiting(client, client.locks(url), name, threads));
                return usageAfter(time, setup.store(), before);
            } finally {
                lock.release();
                setup.client().run(Client::finish);
            }
        }
    }

    private static Map<Metric, Double> startWaiting(Client client, LockClient locks, String name, int threads) {
        for (int i = 0; i < threads; i++) {
            Future<?> waiter = client.threads().submit(() -> {
                locks.acquire(name).release();
                return name;
            });
            client.later(waiter::get);
        }
        return Map.of();
    }

    /** Holds locks in the candidate's JVM, whose library renews them by its own timer. */
    static Map<Metric, Double> renewal(Setup setup, int locks, Duration time) throws InterruptedException {
        String url = setup.store().url();
        try {
            setup.client().run(client -> {
                for (int i = 0; i < locks; i++) {
                    client.later(client.locks(url).acquire(Loads.newName())::release);
                }
                return Map.of();
            });
            return usageAfter(time, setup.store(), setup.store().usage());
        } finally {
            setup.client().run(Client::finish);
        }
    }

    private static Map<Metric, Double> usageAfter(Duration time, RunningStore store, ServerUsage before)
            throws InterruptedException {
        Pause.of(time);
        ServerUsage used = store.usage().since(before);
        return Map.of(Metric.REQUESTS, (double) used.requests(), Metric.SERVER_TIME, used.micros() / 1e3);
    }
}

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
        try (LockClient holder = (LockClient) setup.candidate().open(url)) {
            HeldLock lock = holder.acquire(name);
            try {
                ServerUsage before = setup.store().usage();
                setup.client().run(client -> startWaiting(client, client.locks(url), name, threads));
                Pause.of(time);
                return Map.of(Metric.REQUESTS, (double)
                        setup.store().usage().since(before).requests());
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
    static Map<Metric, Double> renewal(Setup setup, int count, Duration time) throws InterruptedException {
        String url = setup.store().url();
        Candidate candidate = setup.candidate();
        try {
            // with a new client, because Redisson's timers of earlier locks would renew these locks too
            setup.client().run(client -> hold(client, (LockClient) candidate.open(url), count));
            ServerUsage before = setup.store().usage();
            Pause.of(time);
            ServerUsage used = setup.store().usage().since(before);
            return Map.of(Metric.REQUESTS, (double) used.requests(), Metric.SERVER_TIME, used.micros() / 1e3);
        } finally {
            setup.client().run(Client::finish);
        }
    }

    private static Map<Metric, Double> hold(Client client, LockClient locks, int count) throws Exception {
        try {
            for (int i = 0; i < count; i++) {
                client.later(locks.acquire(Loads.newName())::release);
            }
        } finally {
            client.later(locks);
        }
        return Map.of();
    }
}

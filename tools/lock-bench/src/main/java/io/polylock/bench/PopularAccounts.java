// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** A {@link Rush} of deposits with one lock and transfers with two, on five accounts of unequal popularity. */
record PopularAccounts(String url, int managers, Duration filling, Duration measured) implements Task {

    static final Duration WAIT = Duration.ofSeconds(2);

    /** Three times what the most popular account can serve, which 58 % of the calls need. */
    private static final int CALLS_PER_SECOND = 120;

    private static final int ACCOUNTS = 5;
    private static final Duration WORK = Duration.ofMillis(40);

    /** A client that can take several locks. */
    interface Caller {

        /** Takes sorted names, and waits for at most {@link #WAIT} in all. It then ends as a {@link Rush.Caller} does. */
        void runWithAll(List<String> names, Runnable work) throws InterruptedException;
    }

    @Override
    public Map<Metric, Double> run(Client client) throws Exception {
        List<LockClient> clients = client.locks(url, managers);
        for (LockClient each : clients) {
            each.run(Loads.newName(), () -> {}); // opens a connection
        }
        List<String> accounts = byPopularity();
        Map<String, ExclusionCheck> checks = new HashMap<>();
        AtomicInteger deposits = new AtomicInteger();
        AtomicInteger transfers = new AtomicInteger();
        Random random = new Random(1);
        Arrivals arrivals = new Arrivals(filling, measured, WORK);
        arrivals.run(CALLS_PER_SECOND, () -> {
            List<String> names = random.ints(0, accounts.size())
                    .mapToObj(accounts::get)
                    .distinct()
                    .limit(1 + random.nextInt(2))
                    .sorted()
                    .toList();
            List<ExclusionCheck> locks = names.stream()
                    .map(name -> checks.computeIfAbsent(name, first -> new ExclusionCheck()))
                    .toList();
            Caller caller = (Caller) clients.get(random.nextInt(managers));
            return () -> caller.runWithAll(names, () -> arrivals.work(locks, names.size() == 1 ? deposits : transfers));
        });
        return Map.of(
                Metric.TRANSFERS,
                arrivals.perSecond(transfers),
                Metric.CALLS,
                arrivals.perSecond(transfers) + arrivals.perSecond(deposits));
    }

    /** Has each name as often as Zipf's law chooses it. The most popular one sorts last, which is the worst order for a transfer. */
    private static List<String> byPopularity() {
        String bank = Loads.newName();
        return IntStream.rangeClosed(1, ACCOUNTS)
                .boxed()
                .flatMap(rank -> Collections.nCopies(60 / rank, bank + "/" + (ACCOUNTS - rank)).stream())
                .toList();
    }
}

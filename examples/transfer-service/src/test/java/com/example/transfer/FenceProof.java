// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import static com.example.transfer.Calls.Outcome.CONFIRMED;
import static com.example.transfer.Calls.Outcome.FAILED;
import static com.example.transfer.Calls.Outcome.REFUSED;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Three processes transfer money under load while each {@link Fault} happens. The two runs differ only in {@code polylock.fence}. */
record FenceProof(String name, Supplier<BankDatabase> databases) {

    private record Run(Map<Fault, Overlap.Result> faults, long lostInLoad, long surplus) {

        long lostUpdates() {
            return lostInLoad
                    + faults.values().stream()
                            .mapToLong(Overlap.Result::lostUpdates)
                            .sum();
        }
    }

    void withoutTheFenceEachFaultLosesAnUpdate() throws Exception {
        Run run = run("polylock.fence=false");
        assertThat(run.faults())
                .allSatisfy((fault, result) -> assertThat(result.lostUpdates()).isEqualTo(1));
    }

    void withTheFenceTheBalancesAddUp() throws Exception {
        Run run = run("polylock.fence=true");
        assertThat(run.lostUpdates()).isZero();
        assertThat(run.surplus()).isZero();
        assertThat(run.faults()).allSatisfy((fault, result) -> {
            assertThat(result.committingStatus()).isEqualTo(200);
            assertThat(result.lateStatus()).isEqualTo(500);
            assertThat(result.isLateStored()).isFalse();
        });
    }

    private Run run(String fence) throws InterruptedException {
        try (BankDatabase database = databases.get();
                RedisLocks locks = new RedisLocks();
                Services services = new Services()) {
            database.createTables();
            List<Long> accountsOfLoad = database.openAccounts(6);
            List<String> properties = new ArrayList<>(database.properties());
            properties.addAll(List.of(
                    fence,
                    "polylock.url=" + locks.url(),
                    "polylock.create-table=true",
                    "polylock.wait-for=2s",
                    "nightly.cron=-"));
            services.start(name + "-" + fence, properties);

            Calls calls = new Calls();
            Map<Fault, Overlap.Result> faults =
                    causeFaults(new Overlap(database, locks, calls), services, accountsOfLoad);
            Run run = new Run(faults, database.lostUpdates(accountsOfLoad), database.surplus());
            print(fence, calls, run);
            calls.assertAgreeWith(database.storedTransfers());
            return run;
        }
    }

    private static Map<Fault, Overlap.Result> causeFaults(Overlap overlap, Services services, List<Long> accountsOfLoad)
            throws InterruptedException {
        Map<Fault, Overlap.Result> results = new EnumMap<>(Fault.class);
        try (Load load = new Load(services.all(), accountsOfLoad, overlap.calls())) {
            for (Fault fault : Fault.values()) {
                load.awaitProgress();
                results.put(fault, overlap.cause(fault, services.hitBy(fault), services.sparedBy(fault)));
            }
        }
        return results;
    }

    private static void print(String fence, Calls calls, Run run) {
        System.out.printf(
                "%s: confirmed %s, refused %s, failed %s, lost %s (%s in the load), surplus %s, %s%n",
                fence,
                calls.with(CONFIRMED).size(),
                calls.with(REFUSED).size(),
                calls.with(FAILED).size(),
                run.lostUpdates(),
                run.lostInLoad(),
                run.surplus(),
                run.faults());
    }
}

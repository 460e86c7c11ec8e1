// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.tck.MutantRun.Verdict;
import io.polylock.tck.internal.rules.lease.ProcessRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each mutant must fail the rule that is meant to detect its defect, by an assertion. */
@Tag("gate")
class MutantsTest {

    /** Rules about input that is checked before an engine or a backend receives it, so that no mutant can break them. */
    private static final Set<String> WITHOUT_A_MUTANT = Set.of("INP-1", "INP-3", "INP-4");

    /** Rules that count the threads of the JVM, so that no other rule may run at the same time. */
    private static final Set<String> COUNTING_THREADS = Set.of("ASY-4", "ASY-7", "LIF-5", "LIF-6");

    private static final int AT_A_TIME = 4;

    private static List<Mutant> mutants() {
        return Stream.concat(ProcessMutants.all().stream(), inMemory()).toList();
    }

    static Stream<Mutant> inMemory() {
        return Stream.of(
                        BackendMutants.all(),
                        RecordMutants.all(),
                        RowMutants.all(),
                        FeatureMutants.all(),
                        BatchMutants.all(),
                        AsyncRequestMutants.all(),
                        AsyncQuorumMemberMutants.all(),
                        InspectionMutants.all(),
                        HandoverAndSignalMutants.all(),
                        EngineMutants.all(),
                        WaitMutants.all(),
                        EdgeCaseMutants.all(),
                        LifeCycleMutants.all(),
                        ManagerCallMutants.all(),
                        PermitMutants.all(),
                        ReadWriteMutants.all(),
                        ReadModeMutants.all(),
                        CapacityMutants.all(),
                        LeaderMutants.all(),
                        MessageMutants.all(),
                        NameMutants.all(),
                        FaultMutants.all())
                .flatMap(List::stream);
    }

    /** Returns the rules about processes without a defect. The other rules run without a defect in {@link MemoryTckTest}. */
    private static Stream<Mutant> processesWithoutADefect() {
        return KitTests.all()
                .filter(test -> test.getDeclaringClass().equals(ProcessRules.class))
                .map(test -> Mutant.none(KitTests.rule(test)));
    }

    /** Starts the rules about processes first, because they take longest and mostly wait. */
    @Test
    void everyMutantIsKilledByItsRuleAndNothingElseIs() throws Exception {
        Stream<Mutant> processes = Stream.concat(ProcessMutants.all().stream(), processesWithoutADefect());
        List<MutantRun> runs = run(Stream.concat(processes, inMemory()).toList(), Stall.NONE);
        runs.forEach(System.out::println);

        assertThat(runs)
                .filteredOn(run -> run.verdict() != (run.mutant().isCorrect() ? Verdict.SURVIVED : Verdict.KILLED))
                .isEmpty();
        assertThat(runs)
                .filteredOn(run -> run.failure().matches("(?s).*PT-?[0-9].*"))
                .isEmpty();
    }

    @Test
    void everyOtherRuleHasAMutant() {
        Set<String> rules = new TreeSet<>();
        KitTests.all().map(KitTests::rule).forEach(rules::add);
        mutants().forEach(mutant -> rules.remove(mutant.rule()));

        assertThat(rules).isEqualTo(WITHOUT_A_MUTANT);
    }

    @Test
    void everyMutantHasItsOwnName() {
        assertThat(mutants()).extracting(Mutant::id).doesNotHaveDuplicates();
    }

    static List<MutantRun> run(List<Mutant> mutants, Stall stall) throws Exception {
        List<MutantRun> runs = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(AT_A_TIME);
        try {
            List<Future<MutantRun>> futures = mutants.stream()
                    .filter(mutant -> !COUNTING_THREADS.contains(mutant.rule()))
                    .map(mutant -> threads.submit(() -> MutantRun.of(mutant, stall)))
                    .toList();
            for (Future<MutantRun> run : futures) {
                runs.add(run.get(5, TimeUnit.MINUTES));
            }
        } finally {
            threads.shutdownNow();
        }
        mutants.stream()
                .filter(mutant -> COUNTING_THREADS.contains(mutant.rule()))
                .map(mutant -> MutantRun.of(mutant, stall))
                .forEach(runs::add);
        return runs;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.tck.MutantRun.Verdict;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A busy machine must neither excuse a defect nor make a correct backend fail. */
@Tag("search")
class StalledMutantsTest {

    /** Defects whose only effect is late background work, which a stall also causes. */
    private static final Set<String> ONLY_LATE = Set.of("CP23", "LM2", "M51", "M53", "M55", "RW73");

    /** Defects of the manager that have no effect after a stall, such as a deadlock of two calls. None is about safety. */
    private static final Set<String> NEUTRALISED = Set.of("A04", "C02", "F065", "M73");

    /** The rules about holders, owners, expiry and tokens. A stall can still hide a defect that only delays a waiting call. */
    private static final String SAFETY_RULES = "(EXC|EXP|REL|REN|FEN|HON|STO|MIN|RWL)-\\d+";

    private static final Duration LONGER_THAN_A_TTL = TestTime.TTL.plusMillis(50);

    /** Rules that wait for a request in real time, so that a virtual clock cannot end its stall. */
    private static final Set<String> IN_REAL_TIME = Set.of("LIF-5", "OBS-4");

    /** The first attempt must be the last, because a rare defect would not show again. */
    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void everyMutantIsKilledWithoutARepetition(int step) throws Exception {
        List<MutantRun> runs = run(MutantsTest.inMemory(), new Stall(step, Duration.ofMillis(70)));

        assertThat(runs)
                .filteredOn(run -> !ONLY_LATE.contains(run.mutant().id()))
                .filteredOn(run ->
                        run.verdict() != Verdict.KILLED || !run.repetitions().isEmpty())
                .isEmpty();
        assertThat(runs)
                .filteredOn(run -> ONLY_LATE.contains(run.mutant().id()))
                .extracting(MutantRun::verdict)
                .containsOnly(Verdict.NOT_VERIFIED);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void noMutantPassesBecauseAnObservationCameAfterTheTtl(int step) throws Exception {
        Stream<Mutant> mutants = MutantsTest.inMemory().filter(mutant -> !ONLY_LATE.contains(mutant.id()));

        List<MutantRun> runs = run(mutants, new Stall(step, LONGER_THAN_A_TTL));

        assertThat(runs).filteredOn(run -> run.verdict() != Verdict.KILLED).isEmpty();
    }

    /** Leaves out a defect that restores an expired lock for one TTL, which a longer stall outlasts. It has no second holder. */
    @ParameterizedTest
    @ValueSource(ints = {70, 450})
    void mutantsOfSafetyRulesAreKilledAfterAStallAtALaterRequest(int millis) throws Exception {
        for (int step = 5; step <= 12; step++) {
            Stream<Mutant> mutants = MutantsTest.inMemory()
                    .filter(mutant -> mutant.rule().matches(SAFETY_RULES) && !ONLY_LATE.contains(mutant.id()))
                    .filter(mutant -> !mutant.id().equals("F050"));

            List<MutantRun> runs = run(mutants, new Stall(step, Duration.ofMillis(millis)));

            assertThat(runs).filteredOn(run -> run.verdict() != Verdict.KILLED).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void aCorrectBackendPassesAfterAStallThatIsLongerThanATtl(int step) throws Exception {
        Stream<Mutant> correct =
                KitTests.all().map(KitTests::rule).map(Mutant::none).filter(mutant -> !mutant.isOfProcesses());

        List<MutantRun> runs = run(correct, new Stall(step, LONGER_THAN_A_TTL));

        assertThat(runs).filteredOn(run -> run.verdict() != Verdict.SURVIVED).isEmpty();
        assertThat(runs).flatExtracting(MutantRun::repetitions).isNotEmpty();
    }

    /** Leaves out two defects that are not about safety, and one that another rule also finds with fewer processes. */
    @Test
    void mutantsOfProcessesAreKilledAlthoughEachProcessStalls() throws Exception {
        Stream<Mutant> mutants = ProcessMutants.all().stream()
                .filter(mutant -> !Set.of("P01", "P09", "P06").contains(mutant.id()));

        List<MutantRun> runs = run(mutants, new Stall(2, Duration.ofMillis(70)));

        assertThat(runs).filteredOn(run -> run.verdict() != Verdict.KILLED).isEmpty();
    }

    private static List<MutantRun> run(Stream<Mutant> mutants, Stall stall) throws Exception {
        return MutantsTest.run(
                mutants.filter(mutant -> !IN_REAL_TIME.contains(mutant.rule()) && !NEUTRALISED.contains(mutant.id()))
                        .toList(),
                stall);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.selection;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SelectionCheckTest {

    @Test
    void discoversTheTagsOfAMethodAndOfItsClass() {
        String operations = "io.polylock.operations.OperationsIT";

        assertThat(new TestDiscovery().testsOf(getClass().getClassLoader(), operations))
                .contains(TestMethod.parse(operations + " galera failover galera mysql"));
    }

    @Test
    void findsTestsThatNoStepSelects() {
        List<TestMethod> tests = tests("ATest plain", "ATest tagged gate", "ATest misspelled gaet", "Rules plain");

        assertThat(SelectionCheck.unselected(tests, List.of("none()", "gate")))
                .satisfiesExactly(
                        finding -> assertThat(finding).startsWith("no step selects ATest misspelled gaet"),
                        finding -> assertThat(finding).startsWith("Maven does not find Rules plain"));
    }

    @Test
    void findsSelectedTestsThatDidNotRun(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("TEST-AnIT.xml"), """
                <testsuite name="AnIT" time="1.5">
                  <testcase name="passes(int)[1]"/>
                  <testcase name="lacksAFeature"><skipped/></testcase>
                  <testcase name="lacksAUrl"><skipped/></testcase>
                </testsuite>
                """);
        TestReports reports = new TestReports(List.of(file));
        List<TestMethod> tests =
                tests("AnIT passes", "AnIT lacksAFeature", "AnIT lacksAUrl process-rule", "OtherIT passes");

        assertThat(SelectionCheck.unreported(tests, reports))
                .satisfiesExactly(
                        finding -> assertThat(finding).startsWith("the step skipped AnIT lacksAUrl"),
                        finding -> assertThat(finding).isEqualTo("the step did not run OtherIT passes"));
        assertThat(SelectionCheck.unreported(List.of(), reports)).hasSize(1);
    }

    private static List<TestMethod> tests(String... lines) {
        return Stream.of(lines).map(TestMethod::parse).toList();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.selection;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Fails if a test is lost. It runs in the root of the repository, with one of two commands:
 *
 * <ul>
 *   <li>{@code selected TAGS...} discovers all tests, and requires that one of the tag expressions selects each.
 *   <li>{@code reported TAGS CLASSES} requires a report of each discovered test that the expression and the pattern select.
 * </ul>
 */
public final class SelectionCheck {

    private static final Path DISCOVERED = Path.of("target", "tests.txt");
    private static final int DEPTH_OF_REPORTS = 5;

    /** The default patterns of Surefire and Failsafe that this repository uses. */
    private static final String NAME_OF_A_TEST_CLASS = ".*(Test|IT)";

    /** Processes cannot share a store in virtual time. */
    private static final String ALWAYS_SKIPPED = "virtual-time & process-rule";

    private SelectionCheck() {}

    public static void main(String[] args) throws IOException {
        List<String> findings = switch (args[0]) {
            case "selected" -> unselected(discover(), List.of(args).subList(1, args.length));
            case "reported" -> checkReports(args[1], args[2]);
            default -> List.of("the command must be selected or reported, but was " + args[0]);
        };
        findings.forEach(System.err::println);
        System.exit(findings.isEmpty() ? 0 : 1);
    }

    private static List<TestMethod> discover() throws IOException {
        TestDiscovery discovery = new TestDiscovery();
        List<TestMethod> tests = new ArrayList<>();
        for (Path sources : find(".*/src/test")) {
            tests.addAll(discovery.testsIn(sources.resolve("../../target").normalize()));
        }
        Files.write(DISCOVERED, tests.stream().map(TestMethod::toString).toList());
        System.out.println("-- JUnit discovers " + tests.size() + " test methods");
        return tests;
    }

    private static List<String> checkReports(String tags, String classes) throws IOException {
        List<TestMethod> selected = Files.readAllLines(DISCOVERED).stream()
                .map(TestMethod::parse)
                .filter(test -> test.isSelectedBy(tags) && test.testClass().matches(classes))
                .toList();
        TestReports reports = new TestReports(find(".*/target/[^/]*-reports/TEST-.*\\.xml"));
        System.out.println("-- " + selected.size() + " test methods; the slowest classes: " + reports.slowestClasses());
        return unreported(selected, reports);
    }

    static List<String> unselected(List<TestMethod> tests, List<String> selections) {
        List<String> findings = new ArrayList<>();
        for (TestMethod test : tests) {
            if (!test.testClass().matches(NAME_OF_A_TEST_CLASS)) {
                findings.add("Maven does not find " + test + "; end the name of its class with Test or IT");
            } else if (selections.stream().noneMatch(test::isSelectedBy)) {
                findings.add("no step selects " + test + "; give it the tag of a suite, or no tag");
            }
        }
        return findings;
    }

    /** A test may skip itself, as for a feature that a backend lacks, but not all tests of a class that have the same tags. */
    static List<String> unreported(List<TestMethod> selected, TestReports reports) {
        if (selected.isEmpty()) {
            return List.of("the step selects no test; correct its tags");
        }
        List<String> findings = new ArrayList<>();
        for (TestMethod test : selected) {
            Stream<TestMethod> similar = selected.stream()
                    .filter(other -> other.testClass().equals(test.testClass())
                            && other.tags().equals(test.tags()));
            if (!reports.contain(test)) {
                findings.add("the step did not run " + test);
            } else if (similar.noneMatch(reports::haveResultOf) && !test.isSelectedBy(ALWAYS_SKIPPED)) {
                findings.add("the step skipped " + test + ", and all tests of that class with the same tags");
            }
        }
        return List.copyOf(findings);
    }

    private static List<Path> find(String pattern) throws IOException {
        try (Stream<Path> paths = Files.walk(Path.of("."), DEPTH_OF_REPORTS)) {
            return paths.filter(path -> path.toString().matches(pattern))
                    .sorted()
                    .toList();
        }
    }
}

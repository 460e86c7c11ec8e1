// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** The guide for authors of backends must name all rules that are not verified without a hook. */
@Tag("gate")
class HooksTest {

    private static final Path GUIDE =
            Path.of(System.getProperty("polylock.root"), "docs", "development", "writing-a-backend.md");

    /** A table row about a method, with its last cell. */
    private static final Pattern ROW = Pattern.compile("^\\| `[^|]*\\|.*\\| ([^|]*)\\|$", Pattern.MULTILINE);

    private static final Pattern RULES = Pattern.compile("\\b([A-Z]{3})-([0-9]+)(?: to \\1-([0-9]+))?\\b");

    /** Rules that need a virtual clock, which this test harness has. */
    private static final Set<String> BY_THE_CLOCK = Set.of("EXP-4");

    @Test
    void theGuideNamesEveryRuleThatNeedsOne() throws IOException {
        Set<String> expected = new TreeSet<>(BY_THE_CLOCK);
        expected.addAll(notVerifiedWithoutHooks());

        assertThat(namedByTheGuide()).isEqualTo(expected);
    }

    private static Set<String> namedByTheGuide() throws IOException {
        String page = Files.readString(GUIDE);
        String hooks = page.substring(page.indexOf("## 3 The kit"), page.indexOf("### How to read a failure"));
        return ROW.matcher(hooks)
                .results()
                .flatMap(row -> rules(row.group(1)))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Stream<String> rules(String text) {
        return RULES.matcher(text).results().flatMap(match -> {
            int first = Integer.parseInt(match.group(2));
            int last = match.group(3) == null ? first : Integer.parseInt(match.group(3));
            return IntStream.rangeClosed(first, last).mapToObj(number -> match.group(1) + "-" + number);
        });
    }

    private static Set<String> notVerifiedWithoutHooks() {
        Set<String> rules = new ConcurrentSkipListSet<>();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(HooklessTck.class))
                                .build(),
                        new TestExecutionListener() {
                            @Override
                            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                                if (result.getThrowable().orElse(null) instanceof NotVerifiedException) {
                                    rules.add(test.getDisplayName().split(" ", 2)[0]);
                                }
                            }
                        });
        return rules;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules that docs/development/faults.md names must exist, and its counts must be right. */
class FaultsTest {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root"));
    private static final Pattern ENTRY = Pattern.compile("\\| (F[0-9]{3}) \\| ([^|]+\\.) \\| ([^|]+) \\|");
    private static final Pattern RULE = Pattern.compile("\\b[A-Z]{3}-[0-9]+\\b");
    private static final Pattern CLASS = Pattern.compile("`([A-Za-z]+)`");
    private static final Pattern REASON = Pattern.compile("^\\*([A-Za-z]+)\\*");
    private static final Pattern DEFINITION = Pattern.compile("^- \\*([A-Za-z]+)\\*: ", Pattern.MULTILINE);

    /** An entry of the page: a fault and the tests that cover it. */
    private record Entry(String number, String cover) {

        Optional<String> reason() {
            return all(REASON, cover).map(match -> match.group(1)).findFirst();
        }

        /** Returns the rules that cover the fault; none if the entry gives a reason why no rule does. */
        List<String> rules() {
            return reason().isPresent()
                    ? List.of()
                    : all(RULE, cover).map(MatchResult::group).toList();
        }

        List<String> classes() {
            return all(CLASS, cover).map(match -> match.group(1)).toList();
        }
    }

    private static Stream<MatchResult> all(Pattern pattern, String text) {
        return pattern.matcher(text).results();
    }

    private static String page() throws IOException {
        return Files.readString(ROOT.resolve("docs/development/faults.md"));
    }

    private static List<Entry> entries() throws IOException {
        return all(ENTRY, page())
                .map(entry -> new Entry(entry.group(1), entry.group(3)))
                .toList();
    }

    @Test
    void everyEntryHasItsOwnNumber() throws IOException {
        assertThat(entries()).extracting(Entry::number).doesNotHaveDuplicates();
        assertThat(entries()).hasSize((int)
                page().lines().filter(line -> line.matches("\\|\\W*F[0-9].*")).count());
    }

    @Test
    void everyEntryNamesWhatCoversItOrAReasonThatThePageExplains() throws IOException {
        Set<String> explained =
                all(DEFINITION, page()).map(match -> match.group(1)).collect(Collectors.toSet());
        for (Entry entry : entries()) {
            if (entry.reason().isPresent()) {
                assertThat(explained).as(entry.number).contains(entry.reason().get());
            } else {
                assertThat(Stream.concat(entry.rules().stream(), entry.classes().stream()))
                        .as(entry.number)
                        .isNotEmpty();
            }
        }
    }

    @Test
    void everyRuleIsTheKits() throws IOException {
        Set<String> rules = KitTests.all().map(KitTests::rule).collect(Collectors.toSet());

        assertThat(all(RULE, page()).map(MatchResult::group)).isNotEmpty().isSubsetOf(rules);
    }

    @Test
    void theCountsAreRight() throws IOException {
        List<Entry> entries = entries();
        long byRules =
                entries.stream().filter(entry -> !entry.rules().isEmpty()).count();
        long byNone =
                entries.stream().filter(entry -> entry.reason().isPresent()).count();

        assertThat(page())
                .contains("\n" + entries.size() + " faults: " + byRules + " are covered by rules of the kit, "
                        + (entries.size() - byRules - byNone) + " by other tests of this repository alone, " + byNone
                        + " by none.\n");
    }
}

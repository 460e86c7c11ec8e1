// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the code on the pages of recipes, the fence, permits and read-write locks is the code that the tests of this module compile and run. */
class RecipesPageTest {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root"));

    private static final Pattern ON_THE_PAGE =
            Pattern.compile("<!-- snippet: (\\S+) -->\n```\\w+\n(.*?)\n```\n", Pattern.DOTALL);
    private static final Pattern IN_A_TEST =
            Pattern.compile("^ *// snippet: (\\S+)\n(.*?)\n *// end\n", Pattern.DOTALL | Pattern.MULTILINE);

    @Test
    void theCodeOnThePageIsTheCodeOfTheTests() throws IOException {
        String page = Files.readString(ROOT.resolve("docs/recipes.md"))
                + Files.readString(ROOT.resolve("docs/fence.md"))
                + Files.readString(ROOT.resolve("docs/permits-and-leaders.md"))
                + Files.readString(ROOT.resolve("docs/read-write-locks.md"));
        Map<String, String> shown = snippets(ON_THE_PAGE, page);

        assertThat(shown).isEqualTo(tested());
        assertThat(page.lines().filter(line -> line.startsWith("```")))
                .as("beginnings and ends of code, of which each is a snippet")
                .hasSize(2 * shown.size());
    }

    private static Map<String, String> tested() throws IOException {
        Map<String, String> snippets = new TreeMap<>();
        try (Stream<Path> files = Files.walk(ROOT.resolve("examples/recipes/src/test"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                snippets.putAll(snippets(IN_A_TEST, Files.readString(file)));
            }
        }
        return snippets;
    }

    private static Map<String, String> snippets(Pattern pattern, String text) {
        Map<String, String> snippets = new TreeMap<>();
        Matcher matcher = pattern.matcher(text);
        while (matcher.find()) {
            snippets.put(matcher.group(1), matcher.group(2).stripIndent());
        }
        return snippets;
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the code in the guides is the code that the tests of this module compile and run. */
class RecipesPageTest {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root"));

    private static final Set<String> OF_OTHER_MODULES = Set.of("lost", "virtual", "spring-job");

    /** These are shown with their imports. */
    private static final Set<String> WHOLE_FILES = Set.of("ShopApplication.java", "Invoices.java");

    private static final Pattern ON_THE_PAGE =
            Pattern.compile("<!-- snippet: (\\S+) -->\n```\\w+\n(.*?)\n```\n", Pattern.DOTALL);
    private static final Pattern IN_A_TEST =
            Pattern.compile("^ *// snippet: (\\S+)\n(.*?)\n *// end\n", Pattern.DOTALL | Pattern.MULTILINE);

    @Test
    void theCodeOnThePageIsTheCodeOfTheTests() throws IOException {
        StringBuilder pages = new StringBuilder();
        for (String page : List.of("usage", "scheduled-jobs", "spring-boot", "transactions", "testing", "migrating")) {
            pages.append(Files.readString(ROOT.resolve("docs/" + page + ".md")));
        }

        Map<String, String> shown = snippets(ON_THE_PAGE, pages.toString());

        assertThat(pages.toString().lines().filter(line -> line.matches("```(java|kotlin)")))
                .as("blocks of code, of which each is a snippet")
                .hasSize(shown.size());
        shown.keySet().removeAll(OF_OTHER_MODULES);
        assertThat(shown).isEqualTo(tested());
    }

    @ParameterizedTest
    @ValueSource(strings = {"README.md", "README.ko.md"})
    void theReadmeShowsTheTransferOfTheExample(String readme) throws IOException {
        String withoutJavadoc = requireNonNull(tested().get("request-twice")).replaceFirst(".*\n", "");

        assertThat(Files.readString(ROOT.resolve(readme))).contains("```java\n" + withoutJavadoc + "\n```");
    }

    private static Map<String, String> tested() throws IOException {
        Map<String, String> snippets = new TreeMap<>();
        try (Stream<Path> files = Files.walk(ROOT.resolve("examples/recipes/src/test"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String source = Files.readString(file);
                snippets.putAll(snippets(IN_A_TEST, source));
                if (WHOLE_FILES.contains(file.getFileName().toString())) {
                    snippets.put(
                            file.getFileName().toString(),
                            source.substring(source.indexOf("import ")).strip());
                }
            }
        }
        Path service = ROOT.resolve("examples/transfer-service/src/main/java/com/example/transfer");
        for (String file : List.of("TransferService.java", "Bank.java")) {
            snippets.putAll(snippets(IN_A_TEST, Files.readString(service.resolve(file))));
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

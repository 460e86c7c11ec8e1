// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.IfLocked.SKIP;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.springframework.scheduling.annotation.Scheduled;

/** Checks that the manual describes the starter: its scheduled job compiles, and its tables are complete. */
class DocumentationTest {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root"));
    private static final Path SOURCE =
            Path.of("integrations/lock-spring-boot-starter/src/test/java/io/polylock/spring/DocumentationTest.java");

    interface Ledger {
        void report();
    }

    record Shop(Ledger ledger) {
        // snippet: spring-job
        @Scheduled(cron = "0 0 3 * * *")
        @Locked(value = "nightly-report", ifLocked = SKIP, minHold = "1m")
        public void report() { // runs in one process
            ledger.report();
        }
        // end
    }

    @Test
    void theScheduledJobCompiles() throws IOException {
        for (String page : List.of("docs/scheduled-jobs.md", "README.md")) {
            assertThat(Files.readString(ROOT.resolve(page)))
                    .contains("```java\n" + snippet("spring-job").indent(-8) + "```");
        }
    }

    @Test
    void thePageListsEachAttributeAndEachProperty() throws IOException {
        List<String> attributes = Arrays.stream(Locked.class.getDeclaredMethods())
                .map(Method::getName)
                .toList();
        assertThat(attributes).hasSize(11).allSatisfy(name -> assertThat(page()).contains("\n| `" + name + "` |"));

        List<String> properties = properties();
        assertThat(properties).hasSize(21).allSatisfy(name -> assertThat(page()).contains("\n| `" + name + "` |"));
    }

    private static String snippet(String name) throws IOException {
        String source = Files.readString(ROOT.resolve(SOURCE));
        String marker = "// snippet: " + name + "\n";
        int start = source.indexOf(marker) + marker.length();
        return source.substring(start, source.indexOf("        // end\n", start));
    }

    private static String page() throws IOException {
        return Files.readString(ROOT.resolve("docs/spring-boot.md"));
    }

    /** Reads the metadata that IDEs show, which also proves that the jar has it. */
    private static List<String> properties() throws IOException {
        try (InputStream metadata = Locked.class.getResourceAsStream("/META-INF/spring-configuration-metadata.json")) {
            String json = new String(metadata.readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
            return Pattern.compile("\"name\": \"(polylock\\.[a-z-]+)\"")
                    .matcher(json)
                    .results()
                    .map((MatchResult match) -> match.group(1))
                    .toList();
        }
    }
}

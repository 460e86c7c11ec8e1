// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.IfLocked.SKIP;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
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
import org.springframework.transaction.annotation.Transactional;

/** Checks that docs/spring-boot.md describes the code: the examples compile, and the tables are complete. */
class DocumentationTest {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root"));
    private static final Path SOURCE =
            Path.of("integrations/lock-spring-boot-starter/src/test/java/io/polylock/spring/DocumentationTest.java");

    interface Ledger {
        void append(long id);

        void move(long from, long to, long token);

        void report();
    }

    record Shop(Ledger ledger) {
        // snippet: spring
        @Locked(value = "orders", key = "#id")
        @Transactional
        public void pay(long id) { // holds the lock "orders/42"
            ledger.append(id);
        }

        @Scheduled(cron = "0 0 3 * * *")
        @Locked(value = "nightly-report", ifLocked = SKIP, minHold = "1m")
        public void report() { // runs in one process
            ledger.report();
        }
        // end

        // snippet: spring-several
        @Locked(value = "transfers", key = "#request")
        @Locked(value = "accounts", key = "{#from, #to}")
        @Transactional
        public void transfer(long request, long from, long to) { // holds "accounts/1", "accounts/2" and "transfers/7"
            Lease source = CurrentLease.get("accounts/" + from);
            ledger.move(from, to, source.fencingToken().orElseThrow());
        }
        // end
    }

    @Test
    void theExamplesCompile() throws IOException {
        for (String name : List.of("spring", "spring-several")) {
            assertThat(page())
                    .contains("<!-- snippet: " + name + " -->\n```java\n"
                            + snippet(name).indent(-8) + "```");
        }
        String code = snippet("spring");
        String firstMethod = code.substring(0, code.indexOf("\n\n")).indent(-8);
        assertThat(Files.readString(ROOT.resolve("README.md"))).contains("```java\n" + firstMethod + "```");
    }

    @Test
    void thePageListsEachAttributeAndEachProperty() throws IOException {
        List<String> attributes = Arrays.stream(Locked.class.getDeclaredMethods())
                .map(Method::getName)
                .toList();
        assertThat(attributes).hasSize(11).allSatisfy(name -> assertThat(page()).contains("\n| `" + name + "` |"));

        List<String> properties = properties();
        assertThat(properties).hasSize(19).allSatisfy(name -> assertThat(page()).contains("\n| `" + name + "` |"));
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

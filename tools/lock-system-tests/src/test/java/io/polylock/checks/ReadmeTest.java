// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.servers.testing.Eventually;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the code in the README compiles, and that the CI script runs its commands. */
class ReadmeTest {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root"));

    @Test
    void theExampleOfTheReadmeCompilesWithItsOwnImports(@TempDir Path directory) throws Exception {
        Path source = Files.write(directory.resolve("Example.java"), written("README.md", "readme"));
        Path api = Path.of(LockManager.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        ByteArrayOutputStream messages = new ByteArrayOutputStream();

        int exitCode = ToolProvider.getSystemJavaCompiler()
                .run(
                        InputStream.nullInputStream(),
                        messages,
                        messages,
                        "-proc:none",
                        "-classpath",
                        api.toString(),
                        source.toString());

        assertThat(exitCode).as(messages.toString(Charset.defaultCharset())).isZero();
    }

    @Test
    void aLossInterruptsTheWorkerAsThePageOfUsageSays() throws Exception {
        try (LockManager locks = LockManager.open("memory:usage")) {
            Lease lease = locks.lock("a").withMaxHold(Duration.ofMillis(500)).acquire(Duration.ofSeconds(30));
            interruptAtLoss(lease);

            assertThatThrownBy(() -> new CountDownLatch(1).await(30, TimeUnit.SECONDS))
                    .isInstanceOf(InterruptedException.class);
        }
    }

    private static void interruptAtLoss(Lease lease) {
        // snippet: lost
        Thread worker = Thread.currentThread();
        lease.onLost(cause -> worker.interrupt());
        // end
    }

    @Test
    void timeInATestMovesAsThePageOfUsageSays() throws Exception {
        // snippet: virtual
        VirtualClock clock = new VirtualClock();
        LockManager locks =
                LockManager.of(MemoryLockBackend.of(MemoryStore.on(clock)), ManagerOptions.DEFAULTS.withClock(clock));
        Lease lease = locks.lock("orders/42").withoutRenewal().tryAcquire().orElseThrow();
        clock.advance(Duration.ofSeconds(30));
        assert !lease.isHeld();
        // end
        assertThat(lease.isHeld()).isFalse();
        locks.close();
    }

    @Test
    void aListenerHearsAsTheDocumentSays() throws Exception {
        long startNanos = System.nanoTime();
        AtomicLong waits = new AtomicLong();
        Set<String> lost = ConcurrentHashMap.newKeySet();
        // snippet: observing
        LockListener metrics = new LockListener() {
            @Override
            public void acquired(LockEvent.Acquired event) {
                waits.addAndGet(event.waited().toMillis());
            }

            @Override
            public void lost(LockEvent.Lost event) {
                lost.add(event.lockName() + " after " + event.held() + ": " + event.cause());
            }
        };
        LockManager locks = LockManager.open("memory:orders", ManagerOptions.DEFAULTS.withListener(metrics));
        // end
        Lease lease = locks.lock("orders/42")
                .withTtl(Duration.ofMillis(500))
                .withoutRenewal()
                .acquire(Duration.ofSeconds(30));
        Eventually.until(Duration.ofSeconds(30), () -> !lost.isEmpty());
        assertThat(lease.isHeld()).isFalse();
        locks.close();
        assertThat(lost).singleElement().asString().matches("orders/42 after PT[\\d.]+S: EXPIRED");
        assertThat(Duration.parse(lost.iterator().next().replaceAll(".* after |: .*", "")))
                .isBetween(Duration.ofMillis(490), Duration.ofNanos(System.nanoTime() - startNanos));
        assertThat(waits.get()).isNotNegative();
    }

    @Test
    void theCodeInTheManualIsTheCodeThatCompiles() throws IOException {
        assertThat(written("docs/testing.md", "virtual")).isEqualTo(compiled("virtual"));
        assertThat(written("docs/usage.md", "lost")).isEqualTo(compiled("lost"));
        assertThat(written("docs/operations.md", "observing")).isEqualTo(compiled("observing"));
    }

    @Test
    void theKoreanReadmeHasTheSameCodeWithCommentsOfItsOwn() throws IOException {
        assertThat(withoutComments(written("README.ko.md", "readme")))
                .isEqualTo(withoutComments(written("README.md", "readme")));
    }

    private static List<String> withoutComments(List<String> code) {
        return code.stream().map(line -> line.replaceFirst(" +// .*", "")).toList();
    }

    private static List<String> compiled(String snippet) throws IOException {
        List<String> source = lines("tools/lock-system-tests/src/test/java/io/polylock/checks/ReadmeTest.java");
        List<String> fromStart = source.subList(trimmed(source).indexOf("// snippet: " + snippet) + 1, source.size());
        return fromStart.subList(0, trimmed(fromStart).indexOf("// end")).stream()
                .map(line -> line.isBlank() ? "" : line.substring(8))
                .toList();
    }

    private static List<String> written(String file, String snippet) throws IOException {
        List<String> document = lines(file);
        int block = document.indexOf("<!-- snippet: " + snippet + " -->") + 2;
        return document.subList(
                block, block + document.subList(block, document.size()).indexOf("```"));
    }

    @Test
    void theGateRunsTheCommandsOfTheReadme() throws IOException {
        String gate = String.join("\n", lines(".ci/run"));

        for (String readme : List.of("README.md", "README.ko.md")) {
            assertThat(lines(readme))
                    .as(readme)
                    .contains("./polylock demo", "./polylock tck redis://localhost:6379", "mvn verify");
        }
        assertThat(gate).contains("./polylock demo", "./polylock tck ").containsPattern("mvn( -\\S+)* verify");
    }

    @Test
    void everyLinkOfTheDocumentsLeadsSomewhere() throws IOException {
        Pattern link = Pattern.compile("]\\(([^)#:]*)(?:#([^)]+))?\\)");
        try (Stream<Path> documents = Files.walk(ROOT.resolve("docs"))) {
            List<Path> all = new ArrayList<>(
                    documents.filter(path -> path.toString().endsWith(".md")).toList());
            for (String page : List.of(
                    "README.md", "README.ko.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md", "tools/README.md")) {
                all.add(ROOT.resolve(page));
            }
            for (Path document : all) {
                Matcher matcher = link.matcher(Files.readString(document));
                while (matcher.find()) {
                    String where = matcher.group() + " in " + ROOT.relativize(document);
                    Path target = matcher.group(1).isEmpty() ? document : document.resolveSibling(matcher.group(1));
                    assertThat(target).as(where).exists();
                    if (matcher.group(2) != null) {
                        assertThat(anchors(target)).as(where).contains(matcher.group(2));
                    }
                }
            }
        }
    }

    private static List<String> anchors(Path document) throws IOException {
        return Files.readAllLines(document).stream()
                .filter(line -> line.matches("#+ .*"))
                .map(heading -> heading.replaceFirst("#+ ", "").toLowerCase(Locale.ROOT))
                .map(heading -> heading.replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-'))
                .toList();
    }

    private static List<String> lines(String file) throws IOException {
        return Files.readAllLines(ROOT.resolve(file));
    }

    private static List<String> trimmed(List<String> lines) {
        return lines.stream().map(String::strip).toList();
    }
}

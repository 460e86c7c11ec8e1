// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.LockBackend;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** What a test class gets from a URL, and how the summary of its run reports the rest. */
@Tag("gate")
@Isolated // replaces the standard output
class UrlTckIT {

    private static LineServer server;

    @BeforeAll
    static void start() {
        server = LineServer.start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    static class OnlyAUrl extends UrlTck {
        @Override
        protected String storeUrl() {
            return "line://127.0.0.1:" + server.port();
        }

        @Override
        protected LockBackend open(String url) {
            return new LineLockBackend(URI.create(url).getPort());
        }
    }

    static class WithOtherHooks extends OnlyAUrl {
        @Override
        protected FaultInjector faults() {
            return new FaultInjector() {};
        }
    }

    static class WithoutAPort extends UrlTck {
        @Override
        protected String storeUrl() {
            return "line://127.0.0.1";
        }

        @Override
        protected LockBackend open(String url) {
            return new LineLockBackend(server.port());
        }
    }

    /** As a HikariCP pool does by default. */
    static class ConnectsWhenOpened extends OnlyAUrl {
        @Override
        protected LockBackend open(String url) {
            if (!url.equals(storeUrl())) {
                throw new IllegalStateException("failed to initialize the pool");
            }
            return super.open(url);
        }
    }

    static class InMemory extends UrlTck {
        @Override
        protected String storeUrl() {
            return "memory:url-tck";
        }
    }

    static class Closed extends OnlyAUrl {
        @Override
        protected String storeUrl() {
            return "line://127.0.0.1:1";
        }
    }

    @Test
    void aUrlGivesTheProxyAndAnUnreachableStore() {
        assertThat(summaryOf(OnlyAUrl.class, "WAY-17", "FLT-7", "STO-1", "STO-3", "SIG-1"))
                .containsExactly(
                        "Polylock test kit on UrlTckIT$OnlyAUrl: 2 passed, 0 failed, 2 not verified, 1 about absent features",
                        "  absent features: ReleaseSignals",
                        "  not verified: STO-1",
                        "    missing: killing the store [FaultInjector.kill]",
                        "  not verified: STO-3",
                        "    missing: restarting the store without data [FaultInjector.restartEmpty]");
    }

    @Test
    void theProxyStaysInUseBesideOtherHooks() {
        assertThat(summaryOf(WithOtherHooks.class, "WAY-17"))
                .singleElement()
                .asString()
                .contains(" 1 passed");
    }

    @Test
    void aBackendThatConnectsWhenOpenedLeavesTheUnreachableStoreUnverified() {
        assertThat(summaryOf(ConnectsWhenOpened.class, "FLT-7")).contains("  not verified: FLT-7");
    }

    @Test
    void theSummaryAsksForThePort() {
        assertThat(summaryOf(WithoutAPort.class, "WAY-17", "WAY-3"))
                .contains(
                        "  not verified: WAY-3, WAY-17",
                        "    missing: the URL of a single server, with its host and port [storeUrl()]");
    }

    @Test
    void theSummaryNamesFailedRules() {
        assertThat(summaryOf(Closed.class, "REL-1")).contains("  failed: REL-1");
    }

    @Test
    void aMemoryStoreOutlivesTheClientsOfARule() {
        assertThat(summaryOf(InMemory.class, "LIF-1", "LIF-2").get(0)).contains(" 2 passed");
    }

    private static List<String> summaryOf(Class<? extends UrlTck> harness, String... rules) {
        PrintStream original = System.out;
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
        try {
            RuleRun.all(harness, Map.of("polylock.tck.summary", "true"), rules);
        } finally {
            System.setOut(original);
        }
        return output.toString(StandardCharsets.UTF_8).lines().toList();
    }
}

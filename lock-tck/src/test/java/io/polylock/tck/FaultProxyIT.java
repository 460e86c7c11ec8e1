// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectNestedClass;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** The proxy must cause connection faults for a protocol that it does not know. */
@Tag("gate")
class FaultProxyIT {

    private static final String PASSED = "passed";

    @Test
    void theRulesAboutConnectionsRunOnAnyProtocol() {
        Map<String, String> outcomes = connectionRules();

        for (int rule = 1; rule <= 9; rule++) {
            assertThat(outcomes).containsEntry("WAY-" + rule, PASSED);
        }
        assertThat(outcomes).containsEntry("WAY-10", "feature absent: ReleaseSignals");
        for (int rule = 11; rule <= 13; rule++) {
            assertThat(outcomes.get("WAY-" + rule)).startsWith("not verified: ");
        }
    }

    /** A fault would otherwise apply to another request or to none. */
    @ParameterizedTest
    @ValueSource(strings = {"ACQUIRE", "RENEW", "RELEASE"})
    void aProtocolThatHidesNamesIsNotVerified(String command) {
        UnaryOperator<String> hashed =
                line -> line.startsWith(command) ? line.replaceFirst("tck/.*", "" + line.hashCode()) : line;
        try (LineServer server = LineServer.start()) {
            FaultInjector faults = FaultProxy.faults(
                    () -> FaultProxy.to("127.0.0.1", server.port()), port -> new LineLockBackend(port, hashed));

            assertThatThrownBy(faults::openWay)
                    .isInstanceOf(NotVerifiedException.class)
                    .hasMessageContaining("a proxy can read the names of locks");
        }
    }

    private static Map<String, String> connectionRules() {
        Map<String, String> outcomes = new ConcurrentHashMap<>();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectNestedClass(
                                        List.of(LineLockTck.class), LockBackendTck.ConnectionFaults.class))
                                .build(),
                        new TestExecutionListener() {
                            @Override
                            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                                if (test.isTest()) {
                                    outcomes.put(
                                            test.getDisplayName().split(" ", 2)[0],
                                            result.getThrowable()
                                                    .map(Throwable::getMessage)
                                                    .orElse(PASSED));
                                }
                            }
                        });
        return new TreeMap<>(outcomes);
    }
}

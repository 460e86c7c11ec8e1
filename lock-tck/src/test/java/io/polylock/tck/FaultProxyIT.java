// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectNestedClass;

import io.polylock.LockBackendException;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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

    /** The login of each connection must still pass, so that the fault meets the request. */
    @Test
    void theProxyFindsARequestWhoseNameIsHashed() {
        UnaryOperator<String> hashed = line ->
                line.replaceFirst("tck/.*", "" + line.replaceFirst(".* ", "").hashCode());
        try (LineServer server = LineServer.start();
                FaultInjector.Way way = FaultProxy.faults(
                                () -> FaultProxy.to("127.0.0.1", server.port()),
                                port -> new LineLockBackend(port, hashed))
                        .openWay()) {
            LockRequest request = new LockRequest(
                    new LockName("tck/a"), OwnerToken.random(), "", Duration.ofMinutes(1), Duration.ofSeconds(30));
            way.cutNextReply();

            assertThatThrownBy(() -> way.backend().tryAcquire(request)).isInstanceOf(LockBackendException.class);
            assertThat(way.backend().release(request)).isEqualTo(Ownership.HELD);
        }
    }

    /** A fault could otherwise meet the handshake of a new connection. */
    @Test
    void anEncryptedProtocolIsNotVerified() {
        UnaryOperator<String> encrypted =
                line -> "\u0017\u0003\u0003" + line.replaceFirst("tck/.*", "" + line.hashCode());
        try (LineServer server = LineServer.start()) {
            FaultInjector faults = FaultProxy.faults(
                    () -> FaultProxy.to("127.0.0.1", server.port()), port -> new LineLockBackend(port, encrypted));

            assertThatThrownBy(faults::openWay)
                    .isInstanceOf(NotVerifiedException.class)
                    .hasMessageContaining("without TLS");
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

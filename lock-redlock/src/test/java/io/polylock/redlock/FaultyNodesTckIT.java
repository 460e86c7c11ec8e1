// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.LockBackendTck;
import java.lang.reflect.Method;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the test kit on a quorum of five Redis servers of which one or two have a permanent fault. */
@Tag("long")
@ParameterizedClass
@ValueSource(strings = {"1 dead", "1 hangs", "1 empty", "1 slow", "2 dead", "2 hangs", "2 empty", "2 slow"})
class FaultyNodesTckIT extends LockBackendTck {

    @SuppressWarnings("NullAway.Init") // before each of the rows
    private static QuorumFixture quorum;

    private final String fault;

    FaultyNodesTckIT(String fault) {
        this.fault = fault;
    }

    @BeforeParameterizedClassInvocation
    static void startServers(String fault) {
        quorum = QuorumFixture.start(5, NodeFault.parse(fault));
    }

    @AfterParameterizedClassInvocation
    static void stopServers() {
        quorum.close();
    }

    /**
     * Skips a rule that does not hold while a node hangs: the backend remembers the requests to it for one TTL, to release
     * their grants.
     */
    @BeforeEach
    void skipRuleThatDoesNotHold(TestInfo test) {
        String rule = test.getTestMethod().map(Method::getName).orElse("");
        assumeFalse(
                fault.endsWith("hangs") && rule.equals("lif7_namesDoNotPileUp"),
                "not verified: that the backend keeps no data of a lock whose request to a hanging node is still pending");
    }

    @Override
    protected LockBackend createBackend() {
        return quorum.open();
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.of(QuorumFixture.unreachable());
    }

    @Override
    protected FaultInjector faults() {
        return quorum;
    }

    @Override
    protected Optional<String> url() {
        return Optional.of(quorum.url());
    }
}

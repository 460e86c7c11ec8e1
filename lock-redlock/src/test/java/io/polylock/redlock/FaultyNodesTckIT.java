// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.LockBackendTck;
import java.lang.reflect.Method;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInfo;

/**
 * Runs the test kit on a quorum of five Redis servers of which one or two have a permanent fault. It is no parameterized class, because
 * JUnit would run the rules of that one at a time.
 */
@Tag("long")
class FaultyNodesTckIT {

    @Nested
    class OneDead extends Harness {
        @BeforeAll
        static void start() {
            startServers("1 dead");
        }
    }

    @Nested
    class OneHanging extends Harness {
        @BeforeAll
        static void start() {
            startServers("1 hangs");
        }
    }

    @Nested
    class OneEmpty extends Harness {
        @BeforeAll
        static void start() {
            startServers("1 empty");
        }
    }

    @Nested
    class OneSlow extends Harness {
        @BeforeAll
        static void start() {
            startServers("1 slow");
        }
    }

    @Nested
    class TwoDead extends Harness {
        @BeforeAll
        static void start() {
            startServers("2 dead");
        }
    }

    @Nested
    class TwoHanging extends Harness {
        @BeforeAll
        static void start() {
            startServers("2 hangs");
        }
    }

    @Nested
    class TwoEmpty extends Harness {
        @BeforeAll
        static void start() {
            startServers("2 empty");
        }
    }

    @Nested
    class TwoSlow extends Harness {
        @BeforeAll
        static void start() {
            startServers("2 slow");
        }
    }

    abstract static class Harness extends LockBackendTck {

        @SuppressWarnings("NullAway.Init") // before each of the classes
        private static QuorumFixture quorum;

        private static String fault = "";

        static void startServers(String ofNodes) {
            fault = ofNodes;
            quorum = QuorumFixture.start(5, NodeFault.parse(fault));
        }

        @AfterAll
        static void stopServers() {
            quorum.close();
        }

        /**
         * Skips the rules that do not hold while a node is silent. The backend remembers the releases that the node has missed for
         * one TTL, also those that undo a request after its timeout. {@link SlowNodesTest} checks which ones it keeps, and for how
         * long. The threads of requests to a hanging node end only at their timeout.
         */
        @BeforeEach
        void skipRulesThatDoNotHold(TestInfo test) {
            String rule = test.getTestMethod().map(Method::getName).orElse("");
            assumeFalse(
                    (fault.endsWith("hangs") || fault.endsWith("dead")) && rule.equals("lif7_namesDoNotPileUp"),
                    "not verified: that the backend keeps no data of a lock whose release a silent node has missed");
            assumeFalse(
                    fault.endsWith("hangs") && rule.equals("lif6_closingEndsAllWaitingCalls"),
                    "not verified: that closing ends the threads of requests to a hanging node before their timeout");
        }

        /**
         * An earlier rule can leave its lock on a single node until the TTL ends. If other nodes are faulty, the holder is then
         * unknown, and the list rightly fails. INS-2 runs alone, so this affects no other rule.
         */
        @BeforeEach
        void removeEarlierLocksBeforeListing(TestInfo test) {
            if (test.getTestMethod().orElseThrow().getName().equals("ins2_listsTheLocks")) {
                quorum.forget();
            }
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
}

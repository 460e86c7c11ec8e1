// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.tck.internal.fixture.RuleAttempts;
import io.polylock.tck.internal.fixture.TckEnvironment;
import io.polylock.tck.internal.harness.Harness;
import io.polylock.tck.internal.harness.JUnitVersion;
import io.polylock.tck.internal.harness.RunSummary;
import io.polylock.tck.internal.harness.StoreLimits;
import io.polylock.tck.internal.rules.failure.ConnectionFaultRules;
import io.polylock.tck.internal.rules.failure.ErrorRules;
import io.polylock.tck.internal.rules.failure.MessageRules;
import io.polylock.tck.internal.rules.failure.StoreFaultRules;
import io.polylock.tck.internal.rules.failure.UnknownOutcomeRules;
import io.polylock.tck.internal.rules.feature.AsyncQuorumMemberRules;
import io.polylock.tck.internal.rules.feature.AsyncRequestRules;
import io.polylock.tck.internal.rules.feature.FeatureRules;
import io.polylock.tck.internal.rules.feature.QuorumMemberRules;
import io.polylock.tck.internal.rules.feature.ReadModeRules;
import io.polylock.tck.internal.rules.feature.ReadWriteRules;
import io.polylock.tck.internal.rules.feature.SignalRules;
import io.polylock.tck.internal.rules.lease.AcquireRules;
import io.polylock.tck.internal.rules.lease.ExclusionRules;
import io.polylock.tck.internal.rules.lease.ExpiryRules;
import io.polylock.tck.internal.rules.lease.FencingRules;
import io.polylock.tck.internal.rules.lease.InputRules;
import io.polylock.tck.internal.rules.lease.LeaseSurvivalRules;
import io.polylock.tck.internal.rules.lease.LossRules;
import io.polylock.tck.internal.rules.lease.ProcessRules;
import io.polylock.tck.internal.rules.lease.ReleaseRules;
import io.polylock.tck.internal.rules.lease.RenewRules;
import io.polylock.tck.internal.rules.lease.ValidityRules;
import io.polylock.tck.internal.rules.manager.AsyncRules;
import io.polylock.tck.internal.rules.manager.CapacityRules;
import io.polylock.tck.internal.rules.manager.HandoverRules;
import io.polylock.tck.internal.rules.manager.LeaderRules;
import io.polylock.tck.internal.rules.manager.LifeCycleRules;
import io.polylock.tck.internal.rules.manager.ListenerRules;
import io.polylock.tck.internal.rules.manager.ManagerCallRules;
import io.polylock.tck.internal.rules.manager.PermitRules;
import io.polylock.tck.internal.rules.manager.WaitRules;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.TestClassOrder;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The tests of a lock backend: one test for each rule of {@code docs/development/spec.md}, named by the id and the sentence of the rule.
 *
 * <p>To test a backend, write a subclass, the test harness. If a URL opens the backend, extend {@link UrlTck}, which derives most of
 * the following methods from it. Otherwise:
 *
 * <ol>
 *   <li>Implement {@link #createBackend}. This is enough to run most of the rules:
 *       <pre>{@code
 * class FooTckIT extends LockBackendTck {
 *     @Override
 *     protected LockBackend createBackend() {
 *         return FooLockBackend.of(client);
 *     }
 * }
 * }</pre>
 *   <li>Override {@link #url}, {@link #createUnreachableBackend} and {@link #createBackendWithWrongPassword} for the rules about
 *       processes, unreachable stores and logins.
 *   <li>Override {@link #expiryLag} if the store counts in whole seconds.
 *   <li>Override {@link #faults} for the rules about faults of the store and of its connections.
 *   <li>Override {@link #clock} if the store can take its time from a {@link io.polylock.memory.VirtualClock}: the rules then do
 *       not wait for real time.
 * </ol>
 *
 * <p>A rule is skipped as <em>feature absent</em> if the backend does not declare the feature that the rule is about. It is
 * skipped as <em>not verified</em> if the test harness does not override the method that the rule needs. A run ends with a summary of
 * both on the standard output, unless the configuration parameter {@code polylock.tck.summary} is {@code false}.
 *
 * <p>Each rule has one of three JUnit tags: {@code backend-rule} if it calls only the backend, {@code manager-rule} if it opens a
 * manager, and {@code process-rule} if it starts processes. All rules run unless the build selects tags.
 *
 * <p>A failed rule is never repeated. A rule whose observation came too late to prove anything is repeated, and is <em>not
 * verified</em> after eight such attempts. It fails instead if the system property {@code polylock.tck.failIfLate} is {@code true}.
 *
 * <p>On a slow machine or with a distant store, set the system property {@code polylock.tck.patience} to a factor from 1 to 100:
 * the tests wait that many times longer for expected events. The rules run in parallel, except those that break the store, if the
 * configuration parameter {@code junit.jupiter.execution.parallel.enabled} of JUnit is {@code true}.
 */
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
@ExtendWith({JUnitVersion.class, RunSummary.class})
public abstract class LockBackendTck {

    /** The key of the JUnit report entry that a rule publishes for each repetition. Its value is the reason. */
    public static final String REPEATED = RuleAttempts.REPEATED;

    /** The key of the JUnit report entry for each guarantee that the backend lacks by the statements of its test harness. */
    public static final String LACKS = StoreLimits.LACKS;

    private @Nullable TckEnvironment environment;

    /** For subclasses. */
    protected LockBackendTck() {}

    /** Creates a client of the store under test. Each call returns a new one, on the same store; the tests close it. */
    protected abstract LockBackend createBackend();

    /**
     * Creates a client of a store that cannot be reached, for example on a port without a server. Empty by default; the rule about
     * such a store is then not verified.
     */
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.empty();
    }

    /**
     * Creates a client of the store under test whose login the store rejects. Use an account that failed logins cannot lock. Empty
     * by default; the rule about a wrong password is then not verified.
     */
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return Optional.empty();
    }

    /**
     * Returns the hooks that cause faults of the store, the same object each time. By default there are none, and the rules that
     * need a hook are not verified.
     */
    protected FaultInjector faults() {
        return FaultInjector.NONE;
    }

    /**
     * Returns the URL by which other processes of this machine open the same store, as {@link LockManager#open(String)} takes it.
     * Empty by default; the rules about processes are then not verified.
     */
    protected Optional<String> url() {
        return Optional.empty();
    }

    /**
     * Returns true if the store has no clock of its own and works only for the processes of one host, as local files do. These
     * processes share a wall clock, so the rule about different wall clocks is not verified. False by default.
     */
    protected boolean isSingleHost() {
        return false;
    }

    /**
     * Returns how late the store may end a lock, at most 30 s. A store that counts in whole seconds, or has a smallest TTL, states here for how
     * long a lock of 10 ms can last. The rules then wait that much longer for an expiry. A lock may still never end early. Zero by
     * default.
     */
    protected Duration expiryLag() {
        return Duration.ZERO;
    }

    /**
     * Returns true if the fencing tokens are a counter of the store, such as the revision of etcd. They then need not follow a clock, or grow
     * after a loss of data. False by default.
     */
    protected boolean hasCounterTokens() {
        return false;
    }

    /** Returns true if a restart of the store may start the TTLs of its locks again, as that of etcd does. False by default. */
    protected boolean restartExtendsTtls() {
        return false;
    }

    /** Returns the class path on which these processes find the backend; by default that of this JVM. */
    protected String classPath() {
        return System.getProperty("java.class.path");
    }

    /** Returns the clock of the store and of the managers; by default that of the machine. */
    protected LockClock clock() {
        return LockClock.system();
    }

    /** Returns the connection faults for a test harness whose {@link #faults} have none. */
    FaultInjector connectionFaults() {
        return FaultInjector.NONE;
    }

    /** Creates a manager. The tests of the test kit override this method to test a manager with a defect. */
    LockManager createManager(LockBackend backend, ManagerOptions options) {
        return LockManager.of(backend, options);
    }

    /** The tests of the test kit override this method to simulate a stall of the machine on a virtual clock. */
    Duration simulatedStall() {
        return Duration.ZERO;
    }

    @BeforeEach
    void createEnvironment() {
        environment = newEnvironment();
    }

    @AfterEach
    void closeEnvironment() {
        if (environment != null) {
            environment.close();
        }
    }

    TckEnvironment newEnvironment() {
        Harness harness = new Harness(
                this::createBackend,
                this::createUnreachableBackend,
                this::createBackendWithWrongPassword,
                this::faults,
                connectionFaults(),
                this::url,
                this::isSingleHost,
                limits(),
                this::classPath,
                this::createManager,
                FeatureAbsentException::new,
                NotVerifiedException::new);
        return new TckEnvironment(harness, new TestTime(clock(), expiryLag(), this::simulatedStall));
    }

    private StoreLimits limits() {
        Set<StoreLimits.Limit> others = EnumSet.noneOf(StoreLimits.Limit.class);
        if (hasCounterTokens()) {
            others.add(StoreLimits.Limit.COUNTER_TOKENS);
        }
        if (restartExtendsTtls()) {
            others.add(StoreLimits.Limit.RESTART_EXTENDS_TTLS);
        }
        return new StoreLimits(expiryLag(), others);
    }

    private TckEnvironment currentEnvironment() {
        return Objects.requireNonNull(environment, "no test is running");
    }

    @Nested
    @Order(2) // the simplest rules come first, because their failures name the mistake
    @DisplayName("Acquiring")
    class Acquiring extends AcquireRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @Order(9)
    @DisplayName("Mutual exclusion")
    class MutualExclusion extends ExclusionRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Waiting")
    class Waiting extends WaitRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Asynchronous acquiring")
    class AsynchronousAcquiring extends AsyncRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @Order(10) // these rules take longest, and run one at a time
    @DisplayName("Processes")
    class Processes extends ProcessRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @Order(3)
    @DisplayName("Expiry")
    class Expiry extends ExpiryRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @Order(5)
    @DisplayName("Releasing")
    class Releasing extends ReleaseRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @Order(6)
    @DisplayName("Renewing")
    class Renewing extends RenewRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Automatic renewal and loss")
    class RenewalAndLoss extends LossRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Automatic renewal of several leases")
    class RenewalOfSeveralLeases extends LeaseSurvivalRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Validity")
    class Validity extends ValidityRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Unknown outcomes and failures")
    class UnknownOutcomes extends UnknownOutcomeRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Error reporting")
    class ErrorReporting extends ErrorRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @Order(8)
    @DisplayName("Connection faults")
    class ConnectionFaults extends ConnectionFaultRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @Order(4)
    @DisplayName("Requests in several messages")
    class SeveralMessages extends MessageRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Faults of the store")
    class StoreFaults extends StoreFaultRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Fencing tokens")
    class FencingTokens extends FencingRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @Order(1) // listing all locks takes long after the other rules have filled the store
    @DisplayName("Hand-over and inspection")
    class HandoverAndInspection extends FeatureRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Hand-over between waiting calls")
    class HandoverByManager extends HandoverRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Release signals")
    class Signals extends SignalRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Nodes of a quorum")
    class QuorumNodes extends QuorumMemberRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Nodes of a quorum without a waiting thread")
    class AsynchronousQuorumNodes extends AsyncQuorumMemberRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Requests without a waiting thread")
    class AsynchronousRequests extends AsyncRequestRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Listeners")
    class Listeners extends ListenerRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Further calls of the manager")
    class ManagerCalls extends ManagerCallRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Permits")
    class Permits extends PermitRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @Order(1) // one of these rules lists all locks too
    @DisplayName("Readers and writers")
    class ReadersAndWriters extends ReadWriteRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Readers in batches and asynchronous requests")
    class ReadMode extends ReadModeRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Capacity and isolation")
    class Capacity extends CapacityRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Leaders")
    class Leaders extends LeaderRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @Order(7)
    @DisplayName("Input")
    class Input extends InputRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }

    @Nested
    @DisplayName("Life cycle")
    class LifeCycle extends LifeCycleRules {
        @Override
        public TckEnvironment environment() {
            return currentEnvironment();
        }
    }
}

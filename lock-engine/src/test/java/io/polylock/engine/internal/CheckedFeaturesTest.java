// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockManager;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.RenewResult;
import io.polylock.spi.Sharding;
import io.polylock.spi.Vote;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of the features that a manager returns: they refuse invalid arguments before the backend gets them. */
class CheckedFeaturesTest {

    private static final LockName NAME = new LockName("a");
    private static final Duration BOUND = Duration.ofSeconds(1);
    private static final Duration TTL = Duration.ofSeconds(30);

    private final MemoryLockBackend store = MemoryLockBackend.create();
    private final List<List<Object>> recordedArguments = new ArrayList<>();
    private final LockManager manager = LockManager.of(recording());
    private final LockRequest request = new LockRequest(NAME, OwnerToken.random(), "me", TTL, BOUND);
    private final LockRequest heir = new LockRequest(NAME, OwnerToken.random(), "heir", TTL, BOUND);

    private final Map<Class<?>, Object> valid = Map.of(
            LockName.class,
            NAME,
            LockRequest.class,
            request,
            OwnerToken.class,
            request.owner(),
            Duration.class,
            BOUND,
            int.class,
            1,
            long.class,
            1L,
            String.class,
            "memory",
            Optional.class,
            Optional.empty(),
            List.class,
            List.of(request),
            ReleaseSignals.SignalListener.class,
            new RecordingSignalListener("listener"));

    @AfterEach
    void close() {
        manager.close();
    }

    /** Returns the backend with features that record the arguments of each call. */
    private LockBackend recording() {
        LockBackend complete = DelegatingBackend.withFeature(
                new DelayedAnswers(store, new VirtualClock()), Sharding.class, _ -> "memory");
        return (LockBackend) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LockBackend.class}, (_, method, arguments) -> {
                    Object answer = invoke(complete, method, arguments);
                    return method.getName().equals("feature")
                            ? ((Optional<?>) answer).map(feature -> recording((Class<?>) arguments[0], feature))
                            : answer;
                });
    }

    private Object recording(Class<?> type, Object feature) {
        return Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {type}, (_, method, arguments) -> {
            if (arguments != null) {
                recordedArguments.add(Arrays.asList(arguments));
            }
            return invoke(feature, method, arguments);
        });
    }

    private static Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private <F extends BackendFeature> F feature(Class<F> type) {
        return manager.feature(type).orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(ints = {Integer.MIN_VALUE, -1, 0, 1_001, Integer.MAX_VALUE})
    void refusesAPageLimitBelow1OrAbove1000(int limit) {
        assertThatThrownBy(() -> feature(Inspection.class).list(Optional.empty(), limit, BOUND))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("a page limit must be 1 to 1000 but was " + limit);
        assertThat(recordedArguments).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1_000})
    void acceptsAPageLimitOf1To1000(int limit) {
        assertThat(feature(Inspection.class)
                        .list(Optional.empty(), limit, BOUND)
                        .holders())
                .isEmpty();
        assertThat(recordedArguments).containsExactly(List.of(Optional.empty(), limit, BOUND));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT0S", "PT-0.000000001S"})
    void refusesATimeLimitThatIsNotPositive(Duration bound) {
        RecordingSignalListener listener = new RecordingSignalListener("listener");
        assertThat(Stream.<Runnable>of(
                        () -> feature(Inspection.class).inspect(NAME, bound),
                        () -> feature(Inspection.class).list(Optional.empty(), 1, bound),
                        () -> feature(Inspection.class).revoke(NAME, bound),
                        () -> feature(QuorumMember.class).memory(bound),
                        () -> feature(QuorumMember.class).vouch(bound),
                        () -> feature(AsyncQuorumMember.class).exchangeSettings("mine", TTL, bound),
                        () -> feature(ReleaseSignals.class).watch(NAME, listener, bound)))
                .allSatisfy(call -> assertThatThrownBy(call::run)
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageStartingWith("answerWithin must be positive"));
        assertThat(recordedArguments).isEmpty();
    }

    @Test
    void shortensATimeLimitOfMoreThanAYearToAYear() {
        assertThat(feature(Inspection.class).inspect(NAME, Duration.ofSeconds(Long.MAX_VALUE)))
                .isEmpty();
        assertThat(feature(Inspection.class).inspect(NAME, Duration.ofNanos(1))).isEmpty();
        assertThat(recordedArguments)
                .containsExactly(List.of(NAME, Duration.ofDays(365)), List.of(NAME, Duration.ofNanos(1)));
    }

    @ParameterizedTest
    @ValueSource(longs = {Long.MIN_VALUE, 0, 1L << 53})
    void refusesToConfirmAnInvalidFencingToken(long token) {
        assertThat(Stream.<Runnable>of(
                        () -> feature(QuorumMember.class).confirm(request, "memory", token, BOUND),
                        () -> feature(AsyncQuorumMember.class).confirm(request, "memory", token, BOUND)))
                .allSatisfy(call -> assertThatThrownBy(call::run)
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessage("a fencing token must be positive and below 2^53 but was " + token));
        assertThat(recordedArguments).isEmpty();
    }

    @Test
    void refusesANegativeSkew() {
        Duration skew = Duration.ofNanos(-1);
        assertThat(Stream.<Runnable>of(
                        () -> feature(QuorumMember.class).confirm(request, "memory", 1, skew),
                        () -> feature(AsyncQuorumMember.class).confirm(request, "memory", 1, skew)))
                .allSatisfy(call -> assertThatThrownBy(call::run)
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessage("maxSkew must not be negative but was -0.000001 ms"));
        assertThat(recordedArguments).isEmpty();
    }

    /** Returns each operation of each feature by reflection, so that the test includes new ones. */
    static Stream<Method> operations() {
        return Stream.of(BackendFeature.class.getPermittedSubclasses())
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> Modifier.isAbstract(method.getModifiers()) && method.getParameterCount() > 0);
    }

    @ParameterizedTest
    @MethodSource("operations")
    void refusesNullForEachArgument(Method operation) {
        Object feature = feature(operation.getDeclaringClass().asSubclass(BackendFeature.class));
        Class<?>[] types = operation.getParameterTypes();
        for (int absent = 0; absent < types.length; absent++) {
            if (!types[absent].isPrimitive()) {
                Object[] arguments = Stream.of(types).map(valid::get).toArray();
                arguments[absent] = null;
                assertThatThrownBy(() -> invoke(feature, operation, arguments))
                        .as("argument %s", absent)
                        .isInstanceOf(NullPointerException.class);
            }
        }
        assertThat(recordedArguments).isEmpty();
    }

    @Test
    void returnsTheAnswersOfTheBackend() {
        Vote.Joined joined = (Vote.Joined) feature(QuorumMember.class).join(request, Optional.empty());
        assertThat(feature(QuorumMember.class).confirm(request, joined.incarnation(), joined.token() + 1, BOUND))
                .isEqualTo(new Vote.Confirmed());
        assertThat(feature(QuorumMember.class).memory(BOUND).incarnation()).isEqualTo(joined.incarnation());
        assertThat(feature(QuorumMember.class).vouch(BOUND).age()).isGreaterThan(Duration.ofDays(365));
        assertThat(feature(BatchRenewal.class).renewAll(List.of(request, heir)))
                .containsExactly(
                        new RenewResult.Answered(Ownership.HELD), new RenewResult.Answered(Ownership.OTHER_OWNER));
        assertThat(feature(Handover.class).handOver(request.owner(), heir)).isInstanceOf(Acquisition.Granted.class);
        assertThat(feature(Inspection.class).inspect(NAME, BOUND).flatMap(Holder::label))
                .contains("heir");

        RecordingSignalListener listener = new RecordingSignalListener("listener");
        try (ReleaseSignals.Subscription subscription =
                feature(ReleaseSignals.class).watch(NAME, listener, BOUND)) {
            assertThat(subscription).isNotNull();
            assertThat(feature(Inspection.class).revoke(NAME, BOUND).flatMap(Holder::label))
                    .contains("heir");
            assertThat(listener.signals()).containsExactly("listener released");
        }
    }

    @Test
    void returnsAFeatureWithoutOperationsUnchanged() {
        assertThat(LockManager.of(store).feature(Fencing.class)).isEqualTo(store.feature(Fencing.class));
    }
}

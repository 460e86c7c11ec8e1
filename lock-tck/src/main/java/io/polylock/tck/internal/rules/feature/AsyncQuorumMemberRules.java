// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.feature;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.BreaksStore;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TimeoutScale;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** AQM: the requests of a quorum to a node, for which no thread waits. */
@BackendRule
public abstract class AsyncQuorumMemberRules extends RuleGroup {

    private static final Duration SKEW = Duration.ofSeconds(1);
    private static final Duration SHORT_LIMIT = TimeoutScale.stretch(Duration.ofMillis(300));
    private static final Duration BRIEF_TTL = Duration.ofMillis(50);

    /** No lock has this TTL, so inspection would show the text by it, under whatever name. */
    private static final Duration UNIQUE_TTL = Duration.ofDays(277);

    private AsyncQuorumMember async(LockBackend backend) {
        return environment().feature(backend, AsyncQuorumMember.class);
    }

    @Test
    @DisplayName("AQM-1 MUST name itself as the backend of the feature, and declare the feature QuorumMember too")
    void aqm1_namesItself() {
        LockBackend backend = environment().backend();

        assertSame(
                backend,
                async(backend).backend(),
                "the backend of the feature (a wrapper must implement AsyncQuorumMember itself, or hide it)");
        assertTrue(backend.feature(QuorumMember.class).isPresent(), "the feature QuorumMember is missing");
    }

    @Test
    @OnEveryFreeLock
    @DisplayName(
            "AQM-2 MUST answer a join, a confirm, a renewal and a release as the blocking operations do, and leave the same record in the store")
    void aqm2_answersAsTheOperationsDo() {
        LockBackend backend = environment().backend();
        AsyncQuorumMember async = async(backend);
        QuorumMember member = environment().feature(backend, QuorumMember.class);
        String name = freeLock(backend);
        LockRequest owner = environment().request(name, TestTime.LONG_TTL);
        LockRequest heir = environment().request(name, TestTime.LONG_TTL);

        Vote.Joined joined = assertInstanceOf(Vote.Joined.class, answer(async.join(owner, Optional.empty())));
        assertEquals(Vote.Joined.Before.FREE, joined.before());
        assertEquals(member.memory(TestTime.TIMEOUT).incarnation(), joined.incarnation());
        assertHeld(backend.renew(owner));
        assertHeld(answer(async.renew(owner)));

        long token = joined.token() + 1_000;
        assertInstanceOf(Acquisition.Contended.class, answer(async.join(heir, Optional.empty())));
        assertEquals(
                new Vote.Refused(Vote.Refused.Reason.NOT_OWNER),
                answer(async.confirm(heir, joined.incarnation(), token, SKEW)));
        assertEquals(Ownership.OTHER_OWNER, answer(async.renew(heir)));
        assertEquals(Ownership.OTHER_OWNER, answer(async.release(heir)));
        assertEquals(new Vote.Confirmed(), answer(async.confirm(owner, joined.incarnation(), token, SKEW)));

        Vote.Joined next = assertInstanceOf(Vote.Joined.class, answer(async.join(heir, Optional.of(owner.owner()))));
        assertEquals(Vote.Joined.Before.GIVERS, next.before());
        assertTrue(next.token() > token, next.token() + " is not larger than the confirmed token " + token);
        assertHeld(answer(async.release(heir)));
        assertEquals(Ownership.ABSENT, answer(async.renew(heir)));
        assertEquals(Ownership.ABSENT, backend.renew(heir));
    }

    @Test
    @BreaksStore
    @DisplayName("AQM-3 MUST NOT block when the store is silent, and MUST fail each stage within its timeout")
    void aqm3_eachStageKeepsItsTimeLimit() {
        LockBackend backend = environment().backend();
        AsyncQuorumMember async = async(backend);
        LockRequest owner = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        List<CompletableFuture<?>> patient;
        environment().faults().pause();
        try {
            long start = time().nanos();
            List<CompletableFuture<?>> stages = sendEach(async, owner.withAnswerWithin(SHORT_LIMIT));
            patient = sendEach(async, owner); // with this limit, a call that blocks differs from a busy machine
            Duration took = time().since(start);
            assertTrue(
                    took.compareTo(TestTime.TIMEOUT.dividedBy(2)) < 0, "sending to a silent store blocked for " + took);
            for (CompletableFuture<?> stage : stages) {
                Throwable failure = threads().failure(stage, SHORT_LIMIT.multipliedBy(4));
                assertNotEquals(
                        Outcome.REFUSED,
                        assertInstanceOf(LockBackendException.class, failure).outcome());
            }
        } finally {
            environment().faults().resume();
        }
        patient.forEach(stage -> answer(stage.handle((answer, failure) -> failure == null)));
        environment().awaitAnswer(backend);
    }

    private static List<CompletableFuture<?>> sendEach(AsyncQuorumMember async, LockRequest request) {
        return assertDoesNotThrow(
                () -> List.of(
                        async.join(request, Optional.empty()).toCompletableFuture(),
                        async.confirm(request, "incarnation", 1, SKEW).toCompletableFuture(),
                        async.renew(request).toCompletableFuture(),
                        async.release(request).toCompletableFuture(),
                        async.exchangeSettings("kit", BRIEF_TTL, request.answerWithin())
                                .toCompletableFuture()),
                "only the stage may report a failure");
    }

    @Test
    @DisplayName(
            "AQM-4 MUST return the former settings of any client when it exchanges them, forget them after their TTL, and MUST NOT list them as a lock")
    void aqm4_exchangesSettings() {
        LockBackend backend = environment().backend();
        AsyncQuorumMember one = async(backend);
        AsyncQuorumMember other = async(environment().backend());
        String longest = environment().newLockName() + " ";
        longest += "x".repeat(255 - longest.length());

        exchange(one, longest, UNIQUE_TTL);
        try {
            backend.feature(Inspection.class).ifPresent(AsyncQuorumMemberRules::assertNotListed);
            assertEquals(Optional.of(longest), exchange(other, "second", TestTime.LONG_TTL));
            assertEquals(Optional.of("second"), exchange(one, "third", TestTime.LONG_TTL));
        } finally {
            exchange(one, "brief", BRIEF_TTL);
        }
        time().outlast(BRIEF_TTL.multipliedBy(3));

        assertEquals(Optional.empty(), exchange(other, "last", BRIEF_TTL), "the settings after their TTL");
    }

    private Optional<String> exchange(AsyncQuorumMember async, String settings, Duration ttl) {
        return answer(async.exchangeSettings(settings, ttl, TestTime.TIMEOUT));
    }

    private static void assertNotListed(Inspection inspection) {
        FeatureRules.listAll(
                inspection,
                Inspection.LARGEST_PAGE,
                page -> page.holders()
                        .forEach(holder -> assertTrue(
                                holder.remaining()
                                                .orElse(Duration.ZERO)
                                                .minus(UNIQUE_TTL)
                                                .toHours()
                                        != 0,
                                () -> "inspection lists the settings as " + holder)));
    }
}

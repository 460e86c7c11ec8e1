// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.feature;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.LockMode;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.RenewResult;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.Requests;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.rules.lease.RenewRules;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** RWL: readers in the batches and the asynchronous requests of a backend that declares {@link ReadLeases}. */
@BackendRule
public abstract class ReadModeRules extends RuleGroup {

    private static final RenewResult HELD = new RenewResult.Answered(Ownership.HELD);

    /** The number of readers of one lock in a batch. */
    private static final int MANY = 16;

    private ReadClient client() {
        return new ReadClient(environment());
    }

    private LockRequest reader(String name) {
        return environment().request(name, TestTime.LONG_TTL).withMode(LockMode.READ);
    }

    private LockRequest member(ReadClient client, String name, Duration ttl) {
        return client.read(name, ttl).withMode(LockMode.READ);
    }

    /** A request whose owner does not hold its lock in its mode, and the answer to its renewal or release. */
    private record Outsider(String what, LockRequest request, Ownership answer) {}

    /** Prepares one request for each way of not being a member. */
    private List<Outsider> outsiders(ReadClient client) {
        String read = environment().newLockName();
        LockRequest member = member(client, read, TestTime.LONG_TTL);
        LockRequest ended = member(client, read, BRIEF_TTL);
        LockRequest endedAlone = member(client, environment().newLockName(), BRIEF_TTL);
        LockRequest writer = acquire(client.backend, environment().newLockName(), TestTime.LONG_TTL);
        time().outlast(BRIEF_TTL.plus(AFTER_EXPIRY));
        return List.of(
                new Outsider("a stranger to a group", Requests.withSimilarOwner(member, 31), Ownership.OTHER_OWNER),
                new Outsider("a reader after its TTL", ended.withTtl(TestTime.LONG_TTL), Ownership.OTHER_OWNER),
                new Outsider("the last reader after its TTL", endedAlone.withTtl(TestTime.LONG_TTL), Ownership.ABSENT),
                new Outsider("a reader of a new lock", reader(environment().newLockName()), Ownership.ABSENT),
                new Outsider("a writer in the mode READ", writer.withMode(LockMode.READ), Ownership.OTHER_OWNER),
                new Outsider("a reader in the mode WRITE", member.withMode(LockMode.WRITE), Ownership.OTHER_OWNER));
    }

    /** Checks that the requests have made no outsider a member, and have freed or taken no lock. */
    private static void assertUnchanged(ReadClient client, List<Outsider> outsiders) {
        for (Outsider outsider : outsiders) {
            assertEquals(
                    outsider.answer(),
                    client.backend.renew(outsider.request()),
                    "the renewal that follows the request of " + outsider.what());
        }
    }

    @Test
    @DisplayName(
            "RWL-10 MUST renew each request of a batch in its own mode: it extends all readers of one lock that the batch names, and no other reader")
    void rwl10_renewsABatchByMode() {
        ReadClient client = client();
        BatchRenewal batch = environment().feature(client.backend, BatchRenewal.class);
        List<Outsider> outsiders = outsiders(client);
        String name = environment().newLockName();
        String second = environment().newLockName();
        LockRequest lasting = member(client, second, TestTime.LONG_TTL);
        Duration ttl = time().renewedTtl();
        long start = time().nanos();
        List<LockRequest> holders = new ArrayList<>();
        for (int i = 0; i < MANY; i++) {
            holders.add(member(client, name, ttl));
        }
        holders.add(1, acquire(client.backend, environment().newLockName(), ttl));
        holders.add(3, member(client, second, ttl));
        LockRequest leftOut = member(client, name, ttl);
        long joined = time().nanos();

        List<LockRequest> requests = new ArrayList<>();
        outsiders.forEach(outsider -> requests.add(outsider.request()));
        holders.forEach(holder -> requests.add(holder.withTtl(TestTime.LONG_TTL)));
        requests.add(lasting.withTtl(BRIEF_TTL));
        List<RenewResult> results = RenewRules.renewAll(batch, requests);

        for (int i = 0; i < outsiders.size(); i++) {
            assertEquals(
                    new RenewResult.Answered(outsiders.get(i).answer()),
                    results.get(i),
                    "the result for " + outsiders.get(i).what());
        }
        time().requireWithin(start, ttl);
        assertIterableEquals(
                Collections.nCopies(holders.size() + 1, HELD),
                results.subList(outsiders.size(), results.size()),
                "the results for the readers and the writer");
        time().elapse(ttl.minus(time().since(joined)));
        time().outlast(BRIEF_TTL.plus(AFTER_EXPIRY));

        assertNotEquals(Ownership.HELD, client.backend.renew(leftOut), "a reader that the batch did not name");
        assertUnchanged(client, outsiders);
        client.assertMember(lasting, "after a batch with a shorter TTL");
        for (LockRequest holder : holders) {
            assertEquals(Ownership.HELD, client.backend.release(holder), "a lease that a batch has extended");
        }
    }

    @Test
    @DisplayName(
            "RWL-11 MUST answer asynchronous requests in their own mode: of 257 readers in flight it grants 256, with one fencing token, and their releases free the lock")
    void rwl11_answersAsynchronousRequestsByMode() {
        ReadClient client = client();
        AsyncRequests async = environment().feature(client.backend, AsyncRequests.class);
        String name = environment().newLockName();
        List<LockRequest> readers = Stream.generate(() -> reader(name))
                .limit(ReadLeases.MAX_READERS + 1)
                .toList();

        List<Acquisition> answers = together(readers, async::tryAcquire);

        Set<OptionalLong> tokens = new HashSet<>();
        List<LockRequest> members = new ArrayList<>();
        List<Acquisition> refusals = new ArrayList<>();
        for (int i = 0; i < readers.size(); i++) {
            if (answers.get(i) instanceof Acquisition.Granted granted) {
                tokens.add(granted.fencingToken());
                members.add(readers.get(i));
            } else {
                refusals.add(answers.get(i));
            }
        }
        assertEquals(ReadLeases.MAX_READERS, members.size(), "the grants to " + readers.size() + " readers");
        assertEquals(List.of(new Acquisition.Contended(Optional.of(ReadLeases.RETRY_WHEN_FULL))), refusals);
        assertEquals(1, tokens.size(), "the number of fencing tokens in one group");
        client.assertShown(ReadLeases.MAX_READERS, name);

        together(members, async::release).forEach(RuleGroup::assertHeld);
        client.assertFree(name, "after all readers have left at the same moment");

        assertWriterExcludesReader(client, async);
        List<Outsider> outsiders = outsiders(client);
        List<Ownership> found = together(outsiders, outsider -> async.release(outsider.request()));
        for (int i = 0; i < outsiders.size(); i++) {
            assertEquals(
                    outsiders.get(i).answer(),
                    found.get(i),
                    "the release of " + outsiders.get(i).what());
        }
        assertUnchanged(client, outsiders);
    }

    private void assertWriterExcludesReader(ReadClient client, AsyncRequests async) {
        String name = environment().newLockName();
        LockRequest writer = acquire(client.backend, name, TestTime.LONG_TTL);
        for (Acquisition answer : together(List.of(reader(name), writer.withMode(LockMode.READ)), async::tryAcquire)) {
            assertTrue(
                    assertContended(answer).freeIn().isPresent(), "the answer to a reader beside a writer has no time");
        }
        assertHeld(client.backend.release(writer));
    }

    /** Sends all requests before it waits for an answer. */
    private <A, T> List<T> together(List<A> requests, Function<A, CompletionStage<T>> method) {
        List<CompletionStage<T>> stages = requests.stream().map(method).toList();
        return stages.stream().map(this::answer).toList();
    }
}

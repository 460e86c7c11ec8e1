// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.feature;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.ThreadLocks;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.Subscription;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.Requests;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.probe.SignalCounter;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.opentest4j.AssertionFailedError;

/** RWL: readers and writers. */
public abstract class ReadWriteRules extends WaitingRuleGroup {

    private static final int RACES = 10;

    /** The TTL of a reader that is added only to let it expire. */
    private static final Duration BRIEF = Duration.ofMillis(50);

    /** The allowance for a store that rounds its times. */
    private static final Duration MARGIN = Duration.ofMillis(100);

    /** The longest time for which one request of a waiting writer holds back readers. */
    private static final Duration HOLD_BACK = Duration.ofSeconds(2);

    private ReadClient client() {
        return new ReadClient(environment());
    }

    private LockRequest request(String name) {
        return environment().request(name, TestTime.LONG_TTL);
    }

    /** Sends requests at the same moment, and returns the answers in the order of the requests. */
    private <T> List<T> together(List<Supplier<T>> requests) {
        CyclicBarrier start = new CyclicBarrier(requests.size());
        List<WorkerThread<T>> senders = requests.stream()
                .map(request -> threads().start(() -> {
                    start.await(TestTime.LONG_TTL.toSeconds(), TimeUnit.SECONDS);
                    return request.get();
                }))
                .toList();
        return senders.stream().map(sender -> answer(sender.result())).toList();
    }

    private static boolean isGranted(Acquisition answer) {
        return answer instanceof Acquisition.Granted;
    }

    private void assertAtMost(Duration most, Duration reported, String what) {
        assertTrue(
                reported.compareTo(most.plus(MARGIN).plus(time().lag())) <= 0,
                what + " is " + reported + ", more than " + most);
    }

    /** Checks what is left of {@link TestTime#LONG_TTL}, which began after the given time. */
    private void assertRestOfLongTtl(long startNanos, Duration reported, String what) {
        assertAtMost(TestTime.LONG_TTL, reported, what);
        Duration least =
                TestTime.LONG_TTL.minus(time().since(startNanos)).minus(MARGIN).minus(time().lag());
        assertTrue(reported.compareTo(least) >= 0, what + " is " + reported + ", less than " + least);
    }

    @Test
    @ManagerRule
    @OnEveryFreeLock
    @DisplayName(
            "RWL-1 MUST let readers share a lock with each other and never with a writer, and MUST give a contended writer a time only if another writer holds the lock")
    void rwl1_readersShareALockButNotWithAWriter() throws Exception {
        assertNoReadModeWithoutTheFeature();
        ReadClient one = client();
        ReadClient other = client();
        List<String> names = freeLocks(one.backend, 2 + RACES);

        assertGroupExcludesWriters(names.get(0), one, other);
        assertWriterExcludesReaders(names.get(1), one, other);
        names.subList(2, names.size()).forEach(name -> race(name, one, other));
    }

    /** Runs on every backend, also on one that then skips the rule. */
    private void assertNoReadModeWithoutTheFeature() {
        FaultyBackend backend = environment().faultyBackend(Set.of(ReadLeases.class));
        DistributedLock lock = environment().manager(backend).lock(environment().newLockName());
        try {
            fail("a backend without read leases has given " + lock.withMode(LockMode.READ) + " for reading");
        } catch (UnsupportedOperationException refused) {
            assertEquals(0, backend.acquireRequests() + backend.renews.get(), "requests before the refusal");
        }
    }

    private void assertGroupExcludesWriters(String name, ReadClient one, ReadClient other) throws InterruptedException {
        List<LockRequest> members = List.of(one.read(name), other.read(name));
        LockBackend writer = other.backend;
        assertRefusedByGroup(other.tryWrite(name));
        writer.feature(AsyncRequests.class)
                .ifPresent(async -> assertRefusedByGroup(answer(async.tryAcquire(request(name)))));
        LockManager withoutFeature = environment().manager(environment().faultyBackend(Set.of(ReadLeases.class)));
        assertEquals(Optional.empty(), withoutFeature.lock(name).tryAcquire(), "a lease beside readers");

        for (LockRequest member : members) {
            assertRefusedByGroup(writer.tryAcquire(member));
            assertEquals(Ownership.OTHER_OWNER, writer.renew(member), "an exclusive renewal by a reader");
            assertEquals(Ownership.OTHER_OWNER, writer.release(member), "an exclusive release by a reader");
            writer.feature(Handover.class)
                    .ifPresent(handover -> assertTrue(
                            assertContended(handover.handOver(member.owner(), request(name)))
                                    .freeIn()
                                    .isPresent(),
                            "the answer to a hand-over by a reader has no time, as if the lock were free"));
        }
        one.release(members.get(0));
        assertRefusedByGroup(other.tryWrite(name));
        other.release(members.get(1));
        one.assertFree(name, "after its last reader");
    }

    private static void assertRefusedByGroup(Acquisition answer) {
        assertEquals(
                Optional.empty(),
                assertContended(answer).freeIn(),
                "the time in the answer to a writer that readers keep out");
    }

    private void assertWriterExcludesReaders(String name, ReadClient one, ReadClient other) {
        long start = time().nanos();
        LockRequest writer = acquire(one.backend, name, TestTime.LONG_TTL);

        assertRestOfLongTtl(start, other.refusal(name, "beside a writer"), "the time until the writer ends");
        assertContended(one.tryAcquireAsReader(writer));
        one.assertNoMember(Ownership.OTHER_OWNER, writer, "a read lease with the owner token of the writer");
        assertTrue(
                assertContended(other.tryWrite(name)).freeIn().isPresent(),
                "the answer to a second writer has no time, as if readers held the lock");
        assertHeld(one.backend.release(writer));
    }

    private void race(String name, ReadClient one, ReadClient other) {
        List<LockRequest> readers = List.of(request(name), request(name));
        List<Acquisition> answers = together(List.of(
                () -> one.tryAcquireAsReader(readers.get(0)),
                () -> other.tryAcquireAsReader(readers.get(1)),
                () -> one.tryWrite(name)));

        boolean written = isGranted(answers.get(2));
        for (int i = 0; i < readers.size(); i++) {
            if (isGranted(answers.get(i))) {
                assertFalse(written, "a reader and a writer have both won a race");
                one.assertMember(readers.get(i), "that has won a race");
            }
        }
    }

    @Test
    @ManagerRule
    @DisplayName("RWL-2 MUST renew a live reader, and end a dead one after its TTL while others continue")
    void rwl2_renewsLiveReadersAndEndsDeadOnes() throws Exception {
        ReadClient other = client();
        String name = environment().newLockName();
        Duration ttl = time().renewedTtl();
        DistributedLock lock = environment().manager().lock(name).withTtl(ttl).withMode(LockMode.READ);
        LockRequest dead = other.read(name, ttl);
        Lease live = acquireWithin(ttl, lock);
        assertEquals(LockMode.READ, live.mode());

        time().outlast(ttl.multipliedBy(3).dividedBy(2));

        Ownership late = other.renewAsReader(dead);
        assertNotEquals(Ownership.HELD, late, "the renewal of a reader after its TTL");
        leases().assertExclusive(List.of(live), other.backend);
        assertEquals(Ownership.OTHER_OWNER, late, "the renewal of a reader after its TTL, while another one reads");
        leases().close(live);
        other.assertFree(name, "after its last live reader");
    }

    @Test
    @BackendRule
    @DisplayName(
            "RWL-3 MUST NOT shorten the TTL of a reader, and MUST NOT keep a lock for longer than the TTLs of its remaining readers")
    void rwl3_endsWithItsLastReader() {
        ReadClient client = client();
        String kept = environment().newLockName();
        String shortened = environment().newLockName();
        Duration ttl = time().ttl();
        long start = time().nanos();

        LockRequest lasting = client.read(kept, ttl).withTtl(TestTime.LONG_TTL);
        client.grant(lasting); // a repeated request is a renewal
        client.read(kept, BRIEF);
        client.release(client.read(kept, TestTime.LONGER_TTL));
        client.assertMember(lasting, "after another one has left");
        client.grant(lasting.withTtl(BRIEF));
        LockRequest brief = client.read(kept, BRIEF);

        LockRequest leaving = client.read(shortened);
        long joined = time().nanos();
        client.read(shortened, ttl);
        client.release(leaving);
        assertContended(time().observe(joined, ttl, () -> client.tryWrite(shortened)));
        time().outlast(ttl.plus(MARGIN));

        client.assertFree(shortened, "after the TTL of its remaining reader");
        assertContended(client.tryWrite(kept));
        client.assertShown(1, kept);
        client.backend
                .feature(Inspection.class)
                .flatMap(inspection -> inspection.inspect(lasting.name(), TestTime.TIMEOUT))
                .ifPresent(group -> assertRestOfLongTtl(
                        start, group.remaining().orElse(Duration.ZERO), "the remaining time of a group"));
        client.assertNoMember(Ownership.OTHER_OWNER, brief, "a reader after its TTL");
        client.release(lasting);
        client.assertFree(kept, "after its last live reader");
    }

    @Test
    @BackendRule
    @DisplayName(
            "RWL-4 MUST remove only the caller from a group, also by a repeated or late release, and MUST show an operator the number of readers and revoke them together")
    void rwl4_removesOnlyTheCaller() {
        ReadClient client = client();
        String name = environment().newLockName();
        LockRequest first = client.read(name);
        LockRequest second = client.read(name);

        for (int digit : new int[] {0, 8, 31}) {
            client.assertNoMember(Ownership.OTHER_OWNER, Requests.withSimilarOwner(first, digit), "a stranger");
        }
        client.release(first);
        client.assertNoMember(Ownership.OTHER_OWNER, first, "a reader that has left");
        client.release(second);
        client.assertNoMember(Ownership.ABSENT, second, "the reader that has left last");
        assertNoLaterHolderIsAffected(client, second);

        List<Supplier<Ownership>> releases = Stream.generate(() -> client.read(name))
                .limit(4)
                .<Supplier<Ownership>>map(member -> () -> client.releaseAsReader(member))
                .toList();
        together(releases).forEach(RuleGroup::assertHeld);
        client.assertFree(name, "after all readers have left at the same moment");

        client.backend.feature(Inspection.class).ifPresent(inspection -> assertRevokedTogether(client, inspection));
    }

    /** Sends the requests of a former reader while a writer holds its lock, and then a new group. */
    private void assertNoLaterHolderIsAffected(ReadClient client, LockRequest former) {
        String name = former.name().value();
        LockRequest writer = acquire(client.backend, name, TestTime.LONG_TTL);
        client.assertNoMember(Ownership.OTHER_OWNER, former, "a reader from before the writer");
        assertHeld(client.backend.release(writer));
        LockRequest next = client.read(name);
        client.assertNoMember(Ownership.OTHER_OWNER, former, "a reader of an earlier group");
        client.release(next);
    }

    private void assertRevokedTogether(ReadClient client, Inspection inspection) {
        String name = environment().newLockName();
        List<LockRequest> members = List.of(client.read(name), client.read(name), client.read(name));
        client.assertShown(3, name);
        client.release(members.get(0));
        List<Holder> listed = new ArrayList<>();
        FeatureRules.listAll(inspection, Inspection.LARGEST_PAGE, page -> listed.addAll(page.holders()));
        Optional<Holder> group =
                listed.stream().filter(holder -> holder.name().equals(name)).findAny();
        ReadClient.assertLabel(2, group);

        ReadClient.assertLabel(
                2,
                inspection.revokeIfHeldBy(
                        new LockName(name), group.orElseThrow().ownerHint(), TestTime.TIMEOUT));
        members.forEach(member -> client.assertNoMember(Ownership.ABSENT, member, "a revoked reader"));
        LockRequest next = client.read(name);
        client.assertNoMember(Ownership.OTHER_OWNER, members.get(1), "a revoked reader");
        ReadClient.assertLabel(1, inspection.revoke(next.name(), TestTime.TIMEOUT));
        assertNoLaterHolderIsAffected(client, next);
    }

    @Test
    @ManagerRule
    @DisplayName(
            "RWL-5 MUST grant a waiting writer during a stream of overlapping readers: it holds back new readers until the next exclusive grant, while members still renew")
    void rwl5_grantsAWriterAmongReaders() {
        ReadClient client = client();
        String name = environment().newLockName();
        LockRequest member = client.read(name);

        long start = time().nanos();
        client.holdBack(name, TestTime.LONG_TTL);
        client.holdBack(name, BRIEF);
        client.assertMember(member, "while others are held back");
        assertRestOfLongTtl(start, client.refusal(name, "that is held back"), "the time for which it is held back");
        client.release(member);
        client.refusal(name, "that is held back beyond the end of the group");
        client.assertFree(name, "for which readers are held back");
        client.release(client.read(name));

        Queue queue = new Queue(environment().faultyBackend());
        assertGrantedAmongReaders(client, queue, () -> queue.join(LONG_WAIT).result());
        assertGrantedAmongReaders(client, queue, () -> queue.joinAsync(LONG_WAIT));
    }

    /** Each reader leaves only when the next one has asked, so the group ends only if a reader is refused. */
    private void assertGrantedAmongReaders(ReadClient client, Queue queue, Supplier<CompletableFuture<Lease>> wait) {
        Deque<LockRequest> members = new ArrayDeque<>(List.of(client.read(queue.name)));
        CompletableFuture<Lease> writer = wait.get();
        if (time().isVirtual()) {
            time().elapse(HOLD_BACK.multipliedBy(3).plus(MARGIN));
            client.refusal(queue.name, "after a writer that has waited for a long time");
        }
        time().eventually("the writer gets the lock", TestTime.TIMEOUT.multipliedBy(2), () -> {
            List<LockRequest> leaving = List.copyOf(members);
            members.clear();
            LockRequest next = request(queue.name);
            if (isGranted(client.tryAcquireAsReader(next))) {
                members.add(next);
            }
            leaving.forEach(client::release);
            return writer.isDone();
        });
        Lease lease = answer(writer);
        assertEquals(List.of(), List.copyOf(members), "the readers beside the writer");
        lease.close();
    }

    @Test
    @ManagerRule
    @DisplayName(
            "RWL-6 MUST admit readers again after a writer has given up or died, and MUST let a further reader wait only while a group has 256 live members")
    void rwl6_admitsReadersAgain() throws Exception {
        ReadClient client = client();
        assertHoldingBackEnds(client);
        assertWritersHoldBackBriefly(client);
        assertGroupIsLimited(client);
    }

    private void assertHoldingBackEnds(ReadClient client) {
        String read = environment().newLockName();
        String left = environment().newLockName();
        String written = environment().newLockName();
        client.read(read);
        client.holdBack(read, BRIEF);
        LockRequest last = client.read(left);
        client.holdBack(left, BRIEF);
        client.release(last);
        client.release(client.read(written));
        LockRequest writer = acquire(client.backend, written, TestTime.LONG_TTL);
        client.holdBack(written, TestTime.LONG_TTL);
        assertHeld(client.backend.release(writer));
        client.holdBack(written, TestTime.LONG_TTL);

        time().outlast(BRIEF.plus(MARGIN));

        List.of(read, left, written).forEach(client::read);
    }

    private void assertWritersHoldBackBriefly(ReadClient client) throws InterruptedException {
        Queue queue = new Queue(environment().faultyBackend());
        client.read(queue.name);
        assertEquals(Optional.empty(), queue.lock.tryAcquire(), "a lease beside a reader");
        client.read(queue.name); // a writer that does not wait holds back no reader

        WorkerThread<Lease> givingUp = queue.join(TestTime.SHORT_WAIT);
        assertTimedOut(queue.backend, threads().failure(givingUp, TestTime.TIMEOUT));
        assertAtMost(TestTime.SHORT_WAIT, heldBack(client, queue.name), "the delay by a writer that has given up");

        int before = queue.backend.answeredHoldBacks.get();
        queue.join(LONG_WAIT);
        time().eventually(
                        "the writer holds back readers",
                        TestTime.TIMEOUT,
                        () -> queue.backend.answeredHoldBacks.get() > before);
        queue.backend.onAcquire = FaultyBackend.Fault.UNREACHABLE;
        assertAtMost(HOLD_BACK, heldBack(client, queue.name), "the delay by a writer that has died");
    }

    /** Returns the time for which a new reader has to wait; zero if it is granted. */
    private static Duration heldBack(ReadClient client, String name) {
        return client.tryRead(name) instanceof Acquisition.Contended contended
                ? contended.freeIn().orElseThrow(() -> new AssertionFailedError("the answer to a reader has no time"))
                : Duration.ZERO;
    }

    private void assertGroupIsLimited(ReadClient client) {
        Queue queue = new Queue(environment().faultyBackend());
        String name = queue.name;
        List<LockRequest> members = Stream.generate(() -> client.read(name, TestTime.LONGER_TTL))
                .limit(ReadLeases.MAX_READERS - 1)
                .toList();
        client.read(name, BRIEF);
        time().outlast(BRIEF.plus(MARGIN));

        List<Acquisition> answers = together(Collections.nCopies(4, () -> client.tryRead(name)));
        assertEquals(1, answers.stream().filter(ReadWriteRules::isGranted).count(), "the grants of the last place");
        assertEquals(ReadLeases.RETRY_WHEN_FULL, client.refusal(name, "of a full group"), "the time until a retry");
        client.grant(members.get(0));
        client.assertShown(ReadLeases.MAX_READERS, name);

        WorkerThread<Lease> further =
                queue.join(() -> queue.lock.withMode(LockMode.READ).acquire(LONG_WAIT));
        client.release(members.get(0));
        answer(further.result()).close();
    }

    @Test
    @ManagerRule
    @DisplayName(
            "RWL-7 MUST wake all waiting readers after a writer, and a writer after the last reader: the start and the end of a group signal all waiting clients")
    void rwl7_wakesAllReadersAndThenTheWriter() {
        ReadClient client = client();
        List<Queue> queues = Stream.generate(() -> new Queue(environment().faultyBackend()))
                .limit(3)
                .toList();
        boolean hasSignals = client.backend.feature(ReleaseSignals.class).isPresent();
        if (hasSignals) {
            assertAllAreSignalled(
                    client, queues.stream().map(queue -> queue.backend).toList());
        }

        String name = queues.get(0).name;
        LockRequest writer = acquire(client.backend, name, TestTime.LONG_TTL);
        List<CompletableFuture<Lease>> readers = new ArrayList<>();
        for (Queue queue : queues) {
            DistributedLock lock = environment()
                    .lockWithoutRenewal(queue.manager, name, TestTime.LONG_TTL)
                    .withMode(LockMode.READ);
            readers.add(queue.join(() -> lock.acquire(LONG_WAIT)).result());
            readers.add(lock.acquireAsync(LONG_WAIT));
            if (hasSignals) {
                queue.awaitSubscription();
            }
        }
        assertTrue(readers.stream().noneMatch(CompletableFuture::isDone), "a reader has not waited for the writer");
        assertHeld(client.backend.release(writer));
        List<Lease> leases = awaitWoken(readers, "a reader was not woken after the writer");

        CompletableFuture<Lease> next = queues.get(0).joinAsync(LONG_WAIT);
        for (Lease lease : leases) {
            assertFalse(next.isDone(), "a writer has not waited for the last reader");
            lease.close();
        }
        awaitWoken(List.of(next), "a writer was not woken after the last reader")
                .forEach(Lease::close);
    }

    private List<Lease> awaitWoken(List<CompletableFuture<Lease>> calls, String otherwise) {
        time().assertInTime(
                        time().within(
                                        TestTime.BEFORE_SAFETY_POLL,
                                        () -> calls.stream().allMatch(CompletableFuture::isDone)),
                        otherwise);
        return calls.stream().map(this::answer).toList();
    }

    private void assertAllAreSignalled(ReadClient client, List<FaultyBackend> waiting) {
        String name = environment().newLockName();
        LockRequest writer = acquire(client.backend, name, TestTime.LONG_TTL);
        List<SignalCounter> counters = new ArrayList<>();
        List<Subscription> subscriptions = new ArrayList<>();
        try {
            for (FaultyBackend backend : waiting) {
                SignalCounter counter = new SignalCounter();
                counters.add(counter);
                subscriptions.add(environment()
                        .feature(backend, ReleaseSignals.class)
                        .watch(writer.name(), counter, TestTime.TIMEOUT));
                counter.signals.addAndGet(-askUntilQuiet(backend, counter, name)); // false signals must not count
            }
            assertHeld(client.backend.release(writer));
            LockRequest member = client.read(name);
            awaitSignals(counters, "the start of a group is signalled to all waiting clients");

            time().elapse(BRIEF); // further signals of the start must not count for the end
            counters.forEach(counter -> counter.signals.set(0));
            waiting.forEach(backend -> assertContended(backend.tryAcquire(request(name))));
            client.release(member);
            awaitSignals(counters, "the end of a group is signalled to all waiting clients");
        } finally {
            subscriptions.forEach(Subscription::close);
        }
    }

    private void awaitSignals(List<SignalCounter> counters, String claim) {
        time().eventually(claim, TestTime.TIMEOUT, () -> counters.stream().allMatch(each -> each.signals.get() > 0));
    }

    @Test
    @ManagerRule
    @DisplayName(
            "RWL-8 MUST keep other writers out when a thread goes from the write lock of ThreadLocks to the read lock, and MUST refuse the opposite at once")
    void rwl8_downgradesButDoesNotUpgrade() throws Exception {
        ReadClient other = client();
        FaultyBackend backend = environment().faultyBackend();
        LockManager manager = environment().manager(backend);
        String name = environment().newLockName();
        ReadWriteLock both = ThreadLocks.of(manager, lock -> lock.withTtl(TestTime.LONGER_TTL))
                .readWriteLock(name);
        Lock read = both.readLock();
        Lock write = both.writeLock();

        assertTrue(write.tryLock(), "a thread did not get the write lock of a new name");
        assertTrue(read.tryLock(), "the writer did not get the read lock");
        write.unlock();
        assertContended(other.tryWrite(name));
        read.unlock();
        other.assertFree(name, "after the last unlock");

        assertTrue(read.tryLock(), "a thread did not get the read lock of a free name");
        other.release(other.read(name));
        int before = backend.acquireRequests();
        assertThrows(IllegalStateException.class, () -> write.tryLock(1, TimeUnit.SECONDS), "an upgrade");
        assertEquals(before, backend.acquireRequests(), "the requests for an upgrade");
        assertEquals(Optional.empty(), manager.lock(name).tryAcquire(), "a write lease of the only reader");
        other.holdBack(name, TestTime.LONG_TTL);
        assertTrue(read.tryLock(), "a reader did not get its lock again while a writer waits for it");
        read.unlock();
        assertContended(other.tryWrite(name));
        read.unlock();
        other.assertFree(name, "after the last unlock");
    }

    @Test
    @ManagerRule
    @DisplayName(
            "RWL-9 MUST give a group one fencing token between those of earlier and later grants, grant the repeated request of a member while readers are held back, and undo a read whose answer was lost")
    void rwl9_ordersTokensAndRepeatsRequests() {
        ReadClient client = client();
        String name = environment().newLockName();
        List<OptionalLong> tokens = new ArrayList<>();
        LockRequest writer = request(name);
        tokens.add(assertGranted(client.backend.tryAcquire(writer)).fencingToken());
        assertHeld(client.backend.release(writer));

        LockRequest first = request(name);
        LockRequest second = request(name);
        LockRequest third = request(name);
        OptionalLong group = client.grant(first);
        assertEquals(group, client.grant(second), "the fencing token of the second reader");
        client.release(first);
        assertEquals(group, client.grant(third), "the fencing token of a reader after the first one has left");
        client.release(second);
        client.release(third);
        tokens.add(group);
        tokens.add(client.grant(request(name).withTtl(BRIEF)));
        time().outlast(BRIEF.plus(MARGIN));

        LockRequest repeated = request(name);
        OptionalLong last = client.grant(repeated);
        client.holdBack(name, TestTime.LONG_TTL);
        assertEquals(last, client.grant(repeated), "the fencing token of a repeated request");
        client.release(repeated);
        tokens.add(last);
        tokens.add(assertGranted(client.tryWrite(name)).fencingToken());
        if (client.backend.feature(Fencing.class).isPresent()) {
            for (int i = 1; i < tokens.size(); i++) {
                assertTrue(
                        tokens.get(i - 1).orElse(Long.MAX_VALUE) < tokens.get(i).orElse(0),
                        () -> "the fencing tokens of a writer, three groups and a writer are " + tokens);
            }
        }

        assertLostAnswerIsUndone(client);
    }

    private void assertLostAnswerIsUndone(ReadClient other) {
        Queue queue = new Queue(environment().faultyBackend());
        LockRequest member = other.read(queue.name);
        queue.backend.onAcquire = FaultyBackend.Fault.LOSE_REPLY;

        assertThrows(LockBackendException.class, queue.lock.withMode(LockMode.READ)::tryAcquire);

        time().eventually("the read is undone", TestTime.TIMEOUT, () -> queue.backend.answeredReleases.get() > 0);
        other.release(member);
        other.assertFree(queue.name, "after the undo of a read and the release of the other reader");
    }
}

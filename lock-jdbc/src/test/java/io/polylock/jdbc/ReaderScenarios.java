// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Requests of readers for one lock, which all databases answer alike. */
public record ReaderScenarios(LockBackend backend, String name) {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    public Readers readers() {
        return new Readers(backend);
    }

    /** A request for an hour with a new owner token. */
    public LockRequest request() {
        return fresh(name, HOUR).withAnswerWithin(PATIENCE);
    }

    /** The label of the holder, or "free". */
    public String label() {
        return holder().flatMap(Holder::label).orElse("free");
    }

    /** Sends each statement of readers, and leaves the lock free. */
    public void everyOperationWorks() {
        LockRequest first = request();
        LockRequest second = request().withTtl(MINUTE);
        LockRequest writer = request();
        long group = token(readers().tryAcquire(first));
        assertThat(token(readers().tryAcquire(second))).isEqualTo(group);
        assertThat(label()).isEqualTo("readers (2)");
        assertThat(contended(backend.tryAcquire(writer)).freeIn()).isEmpty();

        readers().holdBackReaders(writer.withTtl(MINUTE.multipliedBy(10)));
        readers().holdBackReaders(writer.withTtl(MINUTE));
        assertRefusedFor(MINUTE.multipliedBy(10));
        assertThat(token(readers().tryAcquire(second))).isEqualTo(group);
        assertThat(readers().renew(first.withTtl(MINUTE))).isEqualTo(Ownership.HELD);
        assertNearly(holder().flatMap(Holder::remaining), HOUR);
        assertThat(List.of(
                        readers().renew(writer),
                        readers().release(writer),
                        backend.renew(first),
                        backend.release(first)))
                .containsOnly(Ownership.OTHER_OWNER);

        assertThat(readers().release(first)).isEqualTo(Ownership.HELD);
        assertNearly(holder().flatMap(Holder::remaining), MINUTE);
        assertThat(List.of(
                        readers().release(first),
                        readers().release(second),
                        readers().release(second),
                        readers().renew(second)))
                .containsExactly(Ownership.OTHER_OWNER, Ownership.HELD, Ownership.ABSENT, Ownership.ABSENT);
        assertRefusedFor(MINUTE.multipliedBy(10));

        long exclusive = token(backend.tryAcquire(writer));
        assertThat(exclusive).isGreaterThan(group);
        readers().holdBackReaders(writer);
        assertRefusedFor(HOUR);
        assertThat(List.of(readers().renew(writer), readers().release(writer))).containsOnly(Ownership.OTHER_OWNER);
        assertThat(backend.release(writer)).isEqualTo(Ownership.HELD);
        assertThat(token(readers().tryAcquire(first))).isGreaterThan(exclusive);
        assertThat(inspection().revoke(first.name(), PATIENCE).flatMap(Holder::label))
                .contains("readers (1)");
        assertThat(readers().renew(first)).isEqualTo(Ownership.ABSENT);
    }

    /** The first request follows a release by this client, and the asynchronous ones share statements. */
    public void eachExclusiveRequestTellsReadersFromAWriter() {
        LockRequest earlier = request();
        token(backend.tryAcquire(earlier));
        assertThat(exclusiveAnswers()).allSatisfy(time -> assertNearly(time, HOUR));
        backend.release(earlier);
        LockRequest reader = request();
        token(readers().tryAcquire(reader));

        assertThat(exclusiveAnswers()).containsOnly(Optional.empty());

        assertNearly(
                contended(backend.feature(Handover.class).orElseThrow().handOver(reader.owner(), request()))
                        .freeIn(),
                HOUR);
        assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(List.of(reader)))
                .containsExactly(new RenewResult.Answered(Ownership.OTHER_OWNER));
        assertThat(async().release(reader).toCompletableFuture().join()).isEqualTo(Ownership.OTHER_OWNER);
        assertThat(readers().release(reader)).isEqualTo(Ownership.HELD);
    }

    /** Fills a group that has room for six more readers from two clients at once. */
    public void concurrentReadersFillTheGroupExactly(LockBackend otherClient) {
        List<Readers> clients = List.of(readers(), new ReaderScenarios(otherClient, name).readers());
        List<LockRequest> requests = Stream.generate(this::request).limit(40).toList();
        List<Acquisition> answers = IntStream.range(0, requests.size())
                .mapToObj(i -> onThread(() -> clients.get(i % 2).tryAcquire(requests.get(i))))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
        List<LockRequest> members = IntStream.range(0, requests.size())
                .filter(i -> answers.get(i) instanceof Acquisition.Granted)
                .mapToObj(requests::get)
                .toList();

        assertThat(members).hasSize(6);
        assertThat(label()).isEqualTo("readers (256)");
        assertThat(contended(readers().tryAcquire(request())).freeIn()).contains(Duration.ofMillis(100));
        members.forEach(member -> token(readers().tryAcquire(member)));
        assertThat(readers().release(members.get(0))).isEqualTo(Ownership.HELD);
        token(readers().tryAcquire(request()));
        assertThat(inspection().list(Optional.empty(), 10, PATIENCE).holders())
                .map(Holder::label)
                .containsExactly(Optional.of("readers (256)"));
    }

    /**
     * Sends a renewal, a release and an acquire that wait for a transaction, which gives the lock to a writer.
     *
     * @param writerBegins starts that transaction
     */
    public void requestsThatWaitedForTheRowSeeTheWriter(
            Runnable writerBegins, LongSupplier waitingStatements, Runnable commit) {
        LockRequest first = request();
        LockRequest second = request();
        token(readers().tryAcquire(first));
        token(readers().tryAcquire(second));
        writerBegins.run();
        CompletableFuture<Ownership> renewal = onThread(() -> readers().renew(first));
        CompletableFuture<Ownership> release = onThread(() -> readers().release(second));
        CompletableFuture<Acquisition> acquire = onThread(() -> readers().tryAcquire(request()));
        until(PATIENCE, () -> waitingStatements.getAsLong() == 3);

        commit.run();

        assertThat(List.of(renewal.join(), release.join())).containsOnly(Ownership.OTHER_OWNER);
        assertThat(contended(acquire.join()).freeIn().orElseThrow()).isPositive();
        assertThat(label()).isEqualTo("writer");
    }

    /** Needs eight connections, whose sessions have no limit for the wait. */
    public void aLockedRowLeavesThePoolToOtherLocks(
            Runnable lockRow, LongSupplier waitingStatements, Runnable unlockRow) {
        LockRequest member = request();
        token(readers().tryAcquire(member));
        lockRow.run();
        List<CompletableFuture<?>> answers = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            answers.add(onThread(() -> token(readers().tryAcquire(request()))));
            answers.add(onThread(() -> readers().renew(member)));
        }
        until(PATIENCE, () -> waitingStatements.getAsLong() >= 4);

        new ReaderScenarios(backend, "other").everyOperationWorks();

        // a server may still list a statement that it has answered
        until(PATIENCE.dividedBy(3), () -> waitingStatements.getAsLong() == 4);
        unlockRow.run();
        answers.forEach(CompletableFuture::join);
        assertThat(label()).isEqualTo("readers (11)");
    }

    /** The first release is applied, and its answer is lost. */
    public void aRepeatedReleaseEndsTheLockWithTheOtherReader(Runnable cutNextReply) {
        LockRequest leaving = request();
        token(readers().tryAcquire(leaving));
        token(readers().tryAcquire(request().withTtl(MINUTE)));
        cutNextReply.run();
        assertThat(failure(() -> readers().release(leaving)).outcome()).isEqualTo(Outcome.UNKNOWN);

        assertThat(readers().release(leaving)).isEqualTo(Ownership.OTHER_OWNER);

        assertThat(label()).isEqualTo("readers (1)");
        assertNearly(holder().flatMap(Holder::remaining), MINUTE);
    }

    /** The lock must have no row at first. */
    public void theCleanupKeepsAGroupAndItsMark() {
        LockRequest reader = request();
        token(readers().tryAcquire(reader));
        assertThat(Internals.deleteIdleRows((JdbcLockBackend) backend, Duration.ZERO))
                .isZero();
        readers().release(reader);
        assertThat(Internals.deleteIdleRows((JdbcLockBackend) backend, Duration.ZERO))
                .isEqualTo(1);
        token(readers().tryAcquire(reader));
        readers().holdBackReaders(request());
        readers().release(reader);

        assertThat(Internals.deleteIdleRows((JdbcLockBackend) backend, Duration.ZERO))
                .isZero();

        assertRefusedFor(HOUR);
    }

    /** Entries of other readers that end at one time, without a blank at either end. */
    public static String entries(int first, int count, long end) {
        return IntStream.range(first, first + count)
                .mapToObj(i -> String.format(Locale.ROOT, "%032x=%d", i, end))
                .collect(Collectors.joining(" "));
    }

    private List<Optional<Duration>> exclusiveAnswers() {
        List<CompletableFuture<Acquisition>> answers = new ArrayList<>();
        answers.add(CompletableFuture.completedFuture(backend.tryAcquire(request())));
        answers.add(CompletableFuture.completedFuture(backend.tryAcquire(request())));
        IntStream.range(0, 20)
                .forEach(i -> answers.add(async().tryAcquire(request()).toCompletableFuture()));
        return answers.stream().map(answer -> contended(answer.join()).freeIn()).toList();
    }

    private void assertRefusedFor(Duration time) {
        assertNearly(contended(readers().tryAcquire(request())).freeIn(), time);
    }

    private static void assertNearly(Optional<Duration> actual, Duration expected) {
        assertThat(actual.orElseThrow()).isBetween(expected.minus(PATIENCE), expected.plusMillis(1));
    }

    private Optional<Holder> holder() {
        return inspection().inspect(new LockName(name), PATIENCE);
    }

    private Inspection inspection() {
        return backend.feature(Inspection.class).orElseThrow();
    }

    private AsyncRequests async() {
        return backend.feature(AsyncRequests.class).orElseThrow();
    }

    private static <T> CompletableFuture<T> onThread(Supplier<T> request) {
        return CompletableFuture.supplyAsync(request, task -> new Thread(task).start());
    }
}

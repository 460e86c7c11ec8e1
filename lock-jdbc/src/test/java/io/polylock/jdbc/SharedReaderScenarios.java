// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockMode;
import io.polylock.jdbc.internal.table.GroupFormat;
import io.polylock.servers.ServerProxy;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Requests of readers that share statements, which all databases answer alike.
 *
 * @param proxy lies between the backend and its server
 * @param entries reads the column with the readers of a lock
 */
public record SharedReaderScenarios(LockBackend backend, ServerProxy proxy, UnaryOperator<String> entries) {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final RenewResult HELD = new RenewResult.Answered(Ownership.HELD);

    public void readersOfOneLockEnterAndLeaveTogether() {
        LockRequest first = reader("a").withTtl(MINUTE);
        long group = token(backend.tryAcquire(first));
        List<LockRequest> readers = readers(300, i -> "a");
        proxy.forgetRequests();

        List<Acquisition> answers = all(readers, async()::tryAcquire);
        List<LockRequest> members = IntStream.range(0, readers.size())
                .filter(i -> answers.get(i) instanceof Acquisition.Granted)
                .mapToObj(readers::get)
                .toList();
        assertThat(members).hasSize(255);
        assertThat(answers).contains(new Acquisition.Contended(Optional.of(ReadLeases.RETRY_WHEN_FULL)));
        assertThat(answers)
                .filteredOn(Acquisition.Granted.class::isInstance)
                .allMatch(answer -> token(answer) == group);
        assertThat(membersAfter("a", MINUTE)).isEqualTo(255);
        assertThat(all(members, async()::release)).containsOnly(Ownership.HELD);

        assertThat(proxy.requests()).hasSizeLessThan(250);
        assertThat(holder("a").flatMap(Holder::label)).contains("readers (1)");
        assertThat(remaining("a")).isLessThan(MINUTE.plusSeconds(1));
        assertThat(all(List.of(members.get(0), first, reader("b")), async()::release))
                .endsWith(Ownership.HELD, Ownership.ABSENT)
                .containsOnlyOnce(Ownership.HELD);
        assertThat(token(backend.tryAcquire(fresh("a")))).isGreaterThan(group);
    }

    public void readersAndWritersOfManyLocksShareStatements() {
        List<LockRequest> requests = IntStream.range(0, 600)
                .mapToObj(i -> i % 3 == 0 ? fresh("writer " + i) : reader("readers " + i / 3))
                .toList();
        proxy.forgetRequests();

        assertThat(all(requests, async()::tryAcquire)).hasOnlyElementsOfType(Acquisition.Granted.class);
        assertThat(all(readers(100, i -> "writer " + 3 * i), async()::tryAcquire))
                .allSatisfy(answer ->
                        assertThat(contended(answer).freeIn().orElseThrow()).isPositive());
        assertThat(batches().renewAll(requests.subList(0, 256))).containsOnly(HELD);
        assertThat(all(requests, async()::release)).containsOnly(Ownership.HELD);

        assertThat(proxy.requests()).hasSizeLessThan(500);
        assertThat(inspection().list(Optional.empty(), 10, PATIENCE).holders()).isEmpty();
    }

    /** The last reader that finds room has the longest TTL. */
    public void aGroupLastsAsLongAsEachReaderThatItAdmits() {
        all(
                readers(255, i -> "full").stream()
                        .map(reader -> reader.withTtl(MINUTE))
                        .toList(),
                async()::tryAcquire);
        token(all(List.of(reader("full")), async()::tryAcquire).get(0));
        assertThat(remaining("full")).isBetween(HOUR.minus(MINUTE), HOUR.plusSeconds(1));

        LockRequest member = reader("a");
        token(backend.tryAcquire(member.withTtl(MINUTE)));
        backend.feature(ReadLeases.class).orElseThrow().holdBackReaders(fresh("a", HOUR));
        LockRequest refused = reader("a").withTtl(HOUR.multipliedBy(2));
        List<Acquisition> answers = all(List.of(refused, member, reader("a")), async()::tryAcquire);

        assertThat(answers).map(Acquisition.Granted.class::isInstance).containsExactly(false, true, false);
        assertThat(remaining("a")).isBetween(HOUR.minus(MINUTE), HOUR.plusSeconds(1));
        assertThat(holder("a").flatMap(Holder::label)).contains("readers (1)");
    }

    public void aBatchRenewsEachReaderOfALock() {
        List<LockRequest> readers = readers(200, i -> i < 150 ? "a" : "b" + i);
        all(readers.stream().map(reader -> reader.withTtl(MINUTE)).toList(), async()::tryAcquire);
        LockRequest writer = fresh("writer");
        token(backend.tryAcquire(writer));
        proxy.forgetRequests();

        assertThat(batches().renewAll(readers.subList(1, 200))).hasSize(199).containsOnly(HELD);

        assertThat(proxy.requests()).hasSizeLessThan(10);
        assertThat(membersAfter("a", MINUTE.multipliedBy(2))).isEqualTo(149);
        assertThat(remaining("b199")).isGreaterThan(HOUR.minus(MINUTE));
        inspection().revoke(new LockName("b199"), PATIENCE);
        List<LockRequest> mixed = List.of(
                reader("a"),
                writer,
                readers.get(1).withTtl(MINUTE),
                writer.withMode(LockMode.READ),
                reader("none"),
                readers.get(199));
        assertThat(batches().renewAll(mixed))
                .map(result -> ((RenewResult.Answered) result).ownership())
                .containsExactly(
                        Ownership.OTHER_OWNER,
                        Ownership.HELD,
                        Ownership.HELD,
                        Ownership.OTHER_OWNER,
                        Ownership.ABSENT,
                        Ownership.ABSENT);
        assertThat(membersAfter("a", MINUTE.multipliedBy(2))).isEqualTo(149);
        assertThat(List.of(holder("none"), holder("b199"))).containsOnly(Optional.empty());
    }

    /** The argument locks the row "a" until the end of the test. */
    public void aLockedRowFailsNoOtherReader(Runnable lockRow) {
        List<LockRequest> readers = readers(4, i -> i % 2 == 0 ? "a" : "b");
        all(readers.stream().map(reader -> reader.withTtl(MINUTE)).toList(), async()::tryAcquire);
        lockRow.run();

        assertThat(batches().renewAll(readers)).map(HELD::equals).containsExactly(false, true, false, true);
        assertThat(batches().renewAll(readers.subList(0, 1))).hasOnlyElementsOfType(RenewResult.Failed.class);
        assertThat(membersAfter("b", MINUTE.multipliedBy(2))).isEqualTo(2);
    }

    public void batchesOfTwoClientsInOppositeOrdersSucceed(LockBackend other) {
        List<CompletableFuture<Void>> clients = Stream.of(backend, other)
                .map(client -> CompletableFuture.runAsync(
                        () -> new SharedReaderScenarios(client, proxy, entries)
                                .useLocks(i -> "lock " + (client.equals(other) ? 99 - i : i)),
                        task -> new Thread(task).start()))
                .toList();

        clients.forEach(CompletableFuture::join);
        assertThat(inspection().list(Optional.empty(), 10, PATIENCE).holders()).isEmpty();
    }

    private void useLocks(IntFunction<String> name) {
        for (int round = 0; round < 5; round++) {
            List<LockRequest> readers = readers(100, name);
            assertThat(all(readers, async()::tryAcquire)).hasOnlyElementsOfType(Acquisition.Granted.class);
            // a renewal fails if the other client keeps its row locked during a pause
            assertThat(batches().renewAll(readers))
                    .allMatch(result -> result.equals(HELD) || result instanceof RenewResult.Failed);
            assertThat(all(readers, async()::release)).containsOnly(Ownership.HELD);
        }
    }

    /** Counts the readers whose TTL ends after this time. */
    private int membersAfter(String name, Duration time) {
        long micros = TimeUnit.MILLISECONDS.toMicros(System.currentTimeMillis() + time.toMillis());
        return GroupFormat.members(entries.apply(name), micros).size();
    }

    private Duration remaining(String name) {
        return holder(name).flatMap(Holder::remaining).orElseThrow();
    }

    private Optional<Holder> holder(String name) {
        return inspection().inspect(new LockName(name), PATIENCE);
    }

    private Inspection inspection() {
        return backend.feature(Inspection.class).orElseThrow();
    }

    private BatchRenewal batches() {
        return backend.feature(BatchRenewal.class).orElseThrow();
    }

    private AsyncRequests async() {
        return backend.feature(AsyncRequests.class).orElseThrow();
    }

    private static <T> List<T> all(List<LockRequest> requests, Function<LockRequest, CompletionStage<T>> send) {
        return requests.stream().map(send).toList().stream()
                .map(stage -> stage.toCompletableFuture().join())
                .toList();
    }

    private static List<LockRequest> readers(int count, IntFunction<String> name) {
        return IntStream.range(0, count).mapToObj(i -> reader(name.apply(i))).toList();
    }

    private static LockRequest reader(String name) {
        return fresh(name, HOUR).withMode(LockMode.READ);
    }
}

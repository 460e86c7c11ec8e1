// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import io.polylock.Lease;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.servers.LogCapture;
import io.polylock.servers.MongoServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.StreamHandler;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the test kit cannot see: the commands, the collection, and the client of an application. */
@Tag("mongodb")
class MongoLockBackendIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final MongoServer SERVER = Mongo.startServer();

    private final Mongo mongo = new Mongo(SERVER, "&w=0&readPreference=secondary&readConcernLevel=available");
    private final MongoLockBackend backend = MongoLockBackend.of(mongo.database());

    @AfterEach
    void closeClient() {
        backend.close();
        mongo.close();
    }

    @AfterAll
    static void stopServer() {
        SERVER.close();
    }

    @Test
    void writesNeedAMajorityWhateverTheClientSays() {
        LockRequest request = request("a");
        token(backend.tryAcquire(request));
        backend.renew(request);
        backend.release(request);

        assertThat(mongo.sent("findAndModify")).hasSize(3).allSatisfy(command -> {
            assertThat(command.get("writeConcern")).isEqualTo(BsonDocument.parse("{w: 'majority', j: true}"));
            assertThat(command.toJson()).doesNotContain("secondary", "txnNumber");
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    closeConnection: true                                              | UNKNOWN
                    writeConcernError: {code: 64, errmsg: 'replication timed out'}     | UNKNOWN
                    writeConcernError: {code: 13, errmsg: 'a code that else refuses'}  | UNKNOWN
                    errorCode: 11602, errorLabels: ['RetryableWriteError']             | UNKNOWN
                    errorCode: 10107                                                   | UNKNOWN
                    errorCode: 371                                                     | NOT_APPLIED
                    errorCode: 13                                                      | REFUSED
                    """)
    void failedWriteIsSentOnce(String fault, Outcome outcome) {
        mongo.failNext("findAndModify", fault);

        assertThat(failure(() -> backend.tryAcquire(request("a"))).outcome()).isEqualTo(outcome);
        assertThat(mongo.sent("findAndModify")).hasSize(1);
    }

    @Test
    void requestsOfABatchGetTheirOwnAnswers() {
        LockRequest held = request("held");
        long heldToken = token(backend.tryAcquire(held));
        LockRequest dollar = new LockRequest(new LockName("$_id"), OwnerToken.random(), "$$NOW", PATIENCE, PATIENCE);
        List<LockRequest> requests = List.of(
                held,
                request("held"),
                dollar,
                request("brief").withTtl(Duration.ofMillis(10)),
                request("twice"),
                request("twice"));

        List<Acquisition> answers =
                inBatches(backend::tryAcquire, requests, "find", "blockConnection: true, blockTimeMS: 50").stream()
                        .map(CompletableFuture::join)
                        .toList();

        assertThat(token(answers.get(0))).isEqualTo(heldToken);
        assertThat(contended(answers.get(1)).freeIn().orElseThrow()).isGreaterThan(Duration.ofSeconds(10));
        assertThat(inspection().inspect(dollar.name(), PATIENCE).orElseThrow().label())
                .contains("$$NOW");
        assertThat(answers.subList(2, 4)).hasOnlyElementsOfType(Acquisition.Granted.class);
        assertThat(answers.subList(4, 6))
                .filteredOn(Acquisition.Granted.class::isInstance)
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    update | writeConcernError: {code: 64, errmsg: 'replication timed out'}
                    find   | errorCode: 13
                    """)
    void batchWithoutAConfirmedResultIsUnknown(String command, String fault) {
        token(backend.tryAcquire(request("first")));

        CompletableFuture<Acquisition> answer = inBatches(
                        backend::tryAcquire, List.of(request("a"), request("b")), command, fault)
                .get(0);

        assertThatThrownBy(answer::join).cause().hasFieldOrPropertyWithValue("outcome", Outcome.UNKNOWN);
    }

    /** Occupies the connections for single requests until these requests wait in the queue, and fails a command of their batches. */
    private <T> List<CompletableFuture<T>> inBatches(
            Function<LockRequest, T> call, List<LockRequest> requests, String command, String fault) {
        int before = mongo.sent("findAndModify").size();
        mongo.holdBack("findAndModify");
        IntStream.range(0, 8).forEach(i -> inThread(call, request("single-" + i), new CompletableFuture<>()));
        Eventually.until(PATIENCE, () -> mongo.sent("findAndModify").size() == before + 8);
        mongo.failNext(command, fault);
        List<CompletableFuture<T>> answers = new ArrayList<>();
        for (LockRequest request : requests) {
            CompletableFuture<T> answer = new CompletableFuture<>();
            Thread thread = inThread(call, request, answer);
            Eventually.until(PATIENCE, () -> thread.getState() == Thread.State.TIMED_WAITING);
            answers.add(answer);
        }
        mongo.letGo();
        Eventually.until(PATIENCE, () -> answers.stream().allMatch(CompletableFuture::isDone));
        assertThat(mongo.sent("update")).hasSize(1);
        return answers;
    }

    private static <T> Thread inThread(
            Function<LockRequest, T> call, LockRequest request, CompletableFuture<T> answer) {
        Thread thread = new Thread(() -> {
            var _ = answer.completeAsync(() -> call.apply(request), Runnable::run);
        });
        thread.start();
        return thread;
    }

    @Test
    void releasesOfABatchFreeOnlyTheirOwnLocks() {
        LockRequest own = request("own");
        LockRequest other = request("other");
        token(backend.tryAcquire(own));
        token(backend.tryAcquire(other));

        var answers = inBatches(
                backend::release, List.of(own, request("other"), request("absent")), "find", "blockConnection: false");

        assertThat(answers)
                .map(CompletableFuture::join)
                .containsExactly(Ownership.HELD, Ownership.OTHER_OWNER, Ownership.ABSENT);
        assertThat(backend.renew(own)).isEqualTo(Ownership.ABSENT);
        assertThat(backend.renew(other)).isEqualTo(Ownership.HELD);
        assertThat(mongo.documents()).hasSize(2);
    }

    @Test
    void releaseOfABatchIsUnknownIfItsLockChangesBetweenTheReadAndTheWrite() {
        LockRequest first = request("a");
        LockRequest next = request("a");
        token(backend.tryAcquire(first));
        try (LockBackend other = MongoLockBackend.of(mongo.database())) {
            mongo.before("update", () -> {
                other.feature(Inspection.class).orElseThrow().revoke(first.name(), PATIENCE);
                token(other.tryAcquire(next));
            });

            var answer = inBatches(
                            backend::release, List.of(first, request("absent")), "find", "blockConnection: false")
                    .get(0);

            assertThatThrownBy(answer::join).cause().hasFieldOrPropertyWithValue("outcome", Outcome.UNKNOWN);
            assertThat(other.renew(next)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void readersShareABatchOfReleases() {
        Readers readers = new Readers(backend);
        List<LockRequest> members = List.of(request("a"), request("a"));
        members.forEach(member -> token(readers.tryAcquire(member)));

        var answers = inBatches(
                readers::release,
                List.of(members.get(0), request("a"), members.get(1)),
                "find",
                "blockConnection: false");

        assertThat(answers)
                .map(CompletableFuture::join)
                .containsExactly(Ownership.HELD, Ownership.OTHER_OWNER, Ownership.HELD);
        token(backend.tryAcquire(request("a")));
    }

    @Test
    void refusalInABatchConcernsOnlyItsRequest() {
        mongo.run("{create: 'polylock', validator: {_id: {$ne: 'refused'}}}");
        token(backend.tryAcquire(request("first")));

        List<CompletableFuture<Acquisition>> answers = inBatches(
                backend::tryAcquire, List.of(request("a"), request("refused")), "find", "blockConnection: false");

        token(answers.get(0).join());
        assertThatThrownBy(answers.get(1)::join).cause().hasFieldOrPropertyWithValue("outcome", Outcome.REFUSED);
    }

    @Test
    void requestsThatTheServerEndsBeforeTheirTimeLimitAreRepeatedExceptReleases() {
        LockRequest request = request("a");
        mongo.failNext("findAndModify", "errorCode: 50");
        token(backend.tryAcquire(request));
        mongo.failNext("findAndModify", "errorCode: 50");
        assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
        mongo.failNext("findAndModify", "errorCode: 50");
        assertThat(failure(() -> backend.release(request)).outcome()).isEqualTo(Outcome.UNKNOWN);

        assertThat(mongo.sent("findAndModify")).hasSize(5);
    }

    @Test
    void aLoneAsynchronousRequestIsOneCommandAndOnlyAnAcquisitionIsRepeated() {
        LockRequest request = request("a");
        mongo.failNext("findAndModify", "errorCode: 50");
        token(answer(async().tryAcquire(request)));
        mongo.failNext("findAndModify", "errorCode: 50");
        assertThat(failure(() -> answer(async().release(request))).outcome()).isEqualTo(Outcome.UNKNOWN);

        assertThat(mongo.sent("findAndModify")).hasSize(3);
        assertThat(mongo.sent("find")).isEmpty();
    }

    @Test
    void asynchronousRequestsShareCommandsAndTheirCallerDoesNotWaitForTheSetup() {
        mongo.holdBack("listIndexes");
        List<CompletionStage<Acquisition>> answers = IntStream.range(0, 100)
                .mapToObj(i -> async().tryAcquire(request("lock-" + i)))
                .toList();
        mongo.letGo();

        answers.forEach(each -> token(answer(each)));
        assertThat(mongo.sent("update").size() + mongo.sent("findAndModify").size())
                .isLessThan(25);
        assertThat(mongo.sent("createIndexes")).isNotEmpty();
    }

    @Test
    void anAsynchronousReleaseThatEndsWhileTheClientWaitsForAPrimaryIsNotApplied() {
        LockRequest request = request("a").withAnswerWithin(Duration.ofMillis(300));
        mongo.holdBack("ping");
        Deadline idle = Deadline.in(Duration.ofSeconds(1));
        Eventually.until(PATIENCE, idle::hasPassed);

        assertThat(failure(() -> answer(async().release(request))).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void anAsynchronousRequestIsRefusedByACollectionWithACollation() {
        mongo.run("{create: 'polylock', collation: {locale: 'en', strength: 2}}");

        assertThat(failure(() -> answer(async().tryAcquire(request("a")))).outcome())
                .isEqualTo(Outcome.REFUSED);
        assertThat(mongo.documents()).isEmpty();
    }

    @Test
    void locksWorkIfTheIndexCannotBeAddedToAnExistingCollection() {
        mongo.run("{create: 'polylock'}");
        mongo.failNext("createIndexes", "errorCode: 50");

        token(backend.tryAcquire(request("a")));

        assertThat(mongo.sent("createIndexes")).hasSize(1);
    }

    @Test
    void aLogHandlerThatThrowsFailsNoRequest() {
        mongo.run("{create: 'polylock'}");
        mongo.failNext("createIndexes", "errorCode: 50");

        Handler broken = new StreamHandler() {
            @Override
            public synchronized void publish(LogRecord line) {

                throw new IllegalStateException("the log is full");
            }
        };
        Logger logger = Logger.getLogger("io.polylock");
        try (LogCapture log = LogCapture.of(Level.WARNING)) {
            logger.addHandler(broken);

            token(backend.tryAcquire(request("a")));

            assertThat(log.messages()).anyMatch(line -> line.contains("until you create the index"));
        } finally {
            logger.removeHandler(broken);
        }
    }

    @Test
    void failedSetupChangesNoLockAndIsRepeated() {
        mongo.failNext("createIndexes", "closeConnection: true");

        assertThat(failure(() -> backend.tryAcquire(request("a"))).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        token(backend.tryAcquire(request("a")));
        token(backend.tryAcquire(request("b")));
        assertThat(mongo.sent("listIndexes")).hasSize(2);
    }

    @Test
    void textThatBeginsWithADollarStaysText() {
        LockRequest request = new LockRequest(new LockName("$_id"), OwnerToken.random(), "$$NOW", PATIENCE, PATIENCE);
        token(backend.tryAcquire(request));

        assertThat(inspection().revokeIfHeldBy(request.name(), "$owner", PATIENCE))
                .isEmpty();
        Holder holder = inspection().inspect(request.name(), PATIENCE).orElseThrow();
        assertThat(holder.name()).isEqualTo("$_id");
        assertThat(holder.label()).contains("$$NOW");
    }

    @Test
    void serverDeletesOnlyDocumentsWhoseRetentionHasEnded() {
        try (LockBackend brief =
                MongoLockBackend.of(mongo.database(), MongoOptions.DEFAULTS.withRetention(Duration.ofSeconds(1)))) {
            token(brief.tryAcquire(request("held").withTtl(Duration.ofHours(1))));
            token(backend.tryAcquire(request("kept").withTtl(Duration.ofMillis(10))));
            long first = token(brief.tryAcquire(request("idle").withTtl(Duration.ofMillis(10))));

            Eventually.until(
                    PATIENCE,
                    () -> inspection().inspect(new LockName("idle"), PATIENCE).isEmpty()
                            && mongo.documents().size() < 3);

            assertThat(mongo.documents())
                    .map(each -> each.getString("_id").getValue())
                    .containsOnly("held", "kept");
            assertThat(token(brief.tryAcquire(request("idle")))).isGreaterThan(first);
        }
    }

    @Test
    void listingContinuesAfterAPageOfFreeLocks() {
        token(backend.tryAcquire(request("last")));
        List<String> free = IntStream.range(0, 1_500)
                .mapToObj(i -> "{_id: 'free-" + i + "', token: {$numberLong: '1'}, expires: {$date: 0}}")
                .toList();
        mongo.run("{insert: 'polylock', documents: " + free + "}");

        Inspection.Page first = inspection().list(Optional.empty(), 10, PATIENCE);
        Inspection.Page second = inspection().list(first.next(), 10, PATIENCE);

        assertThat(first.holders()).isEmpty();
        assertThat(second.holders()).map(Holder::name).containsExactly("last");
        assertThat(inspection().list(second.next(), 10, PATIENCE).next()).isEmpty();
    }

    @Test
    void lockStaysOutOfTheTransactionOfItsThread() {
        LockRequest request = request("a");
        try (Mongo application = new Mongo(SERVER, "");
                LockBackend locks = MongoLockBackend.of(application.database());
                ClientSession session = application.client().startSession()) {
            session.startTransaction();
            application.database().getCollection("orders").insertOne(session, new Document());
            token(locks.tryAcquire(request));
            session.abortTransaction();

            assertThat(locks.renew(request)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void releaseIsLeftToOthersOnlyIfAnotherClientWaits() {
        ReleaseSignals signals = backend.feature(ReleaseSignals.class).orElseThrow();
        LockRequest request = request("a");
        try (LockBackend other = MongoLockBackend.of(mongo.database())) {
            token(backend.tryAcquire(request));
            contended(other.tryAcquire(request("a")));
            backend.release(request);
            assertThat(signals.leftToOthers(request.name())).isEmpty();

            token(backend.tryAcquire(request));
            other.feature(ReleaseSignals.class)
                    .orElseThrow()
                    .watch(request.name(), new RecordingSignalListener(), PATIENCE);
            contended(other.tryAcquire(request("a")));
            backend.release(request);
            assertThat(signals.leftToOthers(request.name())).isPresent();
        }
    }

    @Test
    void signalsContinueAfterTheCollectionWasDropped() {
        LockRequest request = request("a");
        token(backend.tryAcquire(request));
        RecordingSignalListener listener = new RecordingSignalListener();
        backend.feature(ReleaseSignals.class).orElseThrow().watch(request.name(), listener, PATIENCE);

        mongo.run("{drop: 'polylock'}");

        assertThat(listener.awaitGap()).isTrue();
        token(backend.tryAcquire(request));
        backend.release(request);
        assertThat(listener.awaitRelease()).isTrue();
    }

    @Test
    void streamEndsAfterTheLastSubscriptionAndClientStaysOpen() {
        backend.feature(ReleaseSignals.class)
                .orElseThrow()
                .watch(new LockName("a"), new RecordingSignalListener(), PATIENCE)
                .close();

        Eventually.until(PATIENCE, () -> !mongo.sent("killCursors").isEmpty());
        backend.close();

        assertThat(mongo.sent("aggregate")).hasSize(1);
        assertThat(mongo.documents()).isEmpty();
    }

    @Test
    void urlSelectsTheCollectionAndKeepsTheOptionsOfTheDriver() {
        String url = SERVER.url().replace("/polylock?", "/" + mongo.database().getName() + "?collection=jobs&")
                + "&readPreference=nearest&readPreferenceTags=dc:east&readPreferenceTags=&maxPoolSize=0&appName=billing&retention=5000";
        try (LockBackend opened = LockBackend.open(BackendUrl.parse(url))) {
            token(opened.tryAcquire(request("a")));

            assertThat(mongo.run("{count: 'jobs'}").getNumber("n").intValue()).isOne();
            assertThat(SERVER.admin("{currentOp: 1, $all: true, appName: 'billing'}"))
                    .contains("billing");
        }
    }

    @Test
    void standaloneServerGrantsAWaitingCallByPolling() throws Exception {
        try (MongoServer standalone = MongoServer.standalone();
                Mongo waiting = new Mongo(standalone, "");
                LockManager first = LockManager.of(MongoLockBackend.of(waiting.database()));
                LockManager second = LockManager.of(MongoLockBackend.of(waiting.database()))) {
            Lease held = first.lock("a").acquire(PATIENCE);
            CompletableFuture<Lease> next = second.lock("a").acquireAsync(PATIENCE);
            Eventually.until(PATIENCE, () -> !waiting.sent("aggregate").isEmpty());

            held.close();

            try (Lease lease = next.get(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
                assertThat(lease.fencingToken().orElseThrow())
                        .isGreaterThan(held.fencingToken().orElseThrow());
            }
        }
    }

    private AsyncRequests async() {
        return backend.feature(AsyncRequests.class).orElseThrow();
    }

    private static <T> T answer(CompletionStage<T> stage) {
        try (BackendThreads threads = new BackendThreads("test", LockClock.system())) {
            return threads.await(stage.toCompletableFuture(), PATIENCE).orElseThrow();
        }
    }

    private Inspection inspection() {
        return backend.feature(Inspection.class).orElseThrow();
    }

    private static LockRequest request(String name) {
        return TestRequests.fresh(name).withAnswerWithin(PATIENCE);
    }
}

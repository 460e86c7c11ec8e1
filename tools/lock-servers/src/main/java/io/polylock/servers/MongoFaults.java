// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.ReplaceOptions;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.bson.Document;

/**
 * Implements the faults of the test kit for a replica set of one node that this JVM has started. Flushing scripts is
 * not offered, because clients prepare nothing in MongoDB. Moving the clock is offered if there is a C compiler.
 *
 * <p>The locks must be the documents of the collection {@code polylock.polylock}, with the name in {@code _id} and the
 * fields {@code owner}, {@code label}, {@code token} and {@code expires}. The last one is a date.
 */
public final class MongoFaults extends DatabaseFaults {

    private static final String COLLECTION = "polylock";

    @SuppressWarnings("InlineFormatString")
    private static final String AGE = "{$set: {expires: {$subtract: ['$expires', {$numberLong: '%s'}]}}}";

    private static final String FAIL_POINT = "{configureFailPoint: 'failCommand', mode: %s}";
    private static final String WRITES = "['findAndModify', 'insert', 'update', 'delete']";

    private static final String LIMITED_SLEEP = "{sleep: 1, millis: 30, lock: 'none', maxTimeMS: 5000}";
    private static final Duration CLOCK_LIMIT = Duration.ofSeconds(30);

    private static final String LONG_AGO = "{$date: '2001-01-01T00:00:00Z'}";
    private static final String FAR_AHEAD = "{$date: '2200-01-01T00:00:00Z'}";
    private static final long LAST_TOKEN = (1L << 53) - 1;

    private final MongoServer server;
    private boolean clockMoved;

    private MongoFaults(MongoServer server, DatabaseClients clients) {
        super(
                server.lifecycle(),
                MongoServer::urlAt,
                () -> ServerProxy.to(server),
                new RefusalStates(server::admin, () -> {}),
                clients);
        this.server = server;
    }

    /**
     * Returns the server for the tests, like {@link MongoServer#forTests()}. A server that this JVM starts supports
     * every fault.
     *
     * @throws IllegalArgumentException if a setting is wrong
     * @throws IllegalStateException as for {@link MongoServer#start}
     */
    public static LockServer serverForTests() {
        return ExternalServer.mongoDb()
                .or(DockerServer::mongoDb)
                .orElseGet(() -> MongoServer.startWithMovableClock("--setParameter=enableTestCommands=1"));
    }

    /**
     * Creates the faults for a server of {@link #serverForTests()}. Offers no fault for a server that this JVM has not
     * started, because others may use it.
     *
     * @param atUrl opens the backend under test for a URL
     * @param inDatabase creates the backend under test on a client of the harness
     */
    public static FaultInjector on(
            LockServer server, Function<String, LockBackend> atUrl, Function<MongoDatabase, LockBackend> inDatabase) {
        return server instanceof MongoServer own
                ? new MongoFaults(
                        own, new DatabaseClients(atUrl, url -> new ExhaustedMongoPool(url, inDatabase), url -> {}))
                : FaultInjector.NONE;
    }

    @Override
    public void restart() {
        server.kill();
        server.restart();
    }

    @Override
    public void restartEmpty() {
        server.kill();
        server.restartEmpty();
        states().forget();
    }

    @Override
    public void forget() {
        Object _ = withLocks(locks -> locks.deleteMany(new Document()));
    }

    @Override
    boolean hasMovableClock() {
        return server.hasMovableClock();
    }

    @Override
    public void jumpClock(Duration offset) {
        super.jumpClock(offset);
        clockMoved = true;
        if (!Await.slowlyWithin(CLOCK_LIMIT, this::hasNoticedTheJump)) {
            throw new IllegalStateException(server + " has not noticed the jump of its clock within " + CLOCK_LIMIT);
        }
    }

    /** The server sets timeouts by a cached clock. Until that has followed a jump forward, they have passed at once. */
    private boolean hasNoticedTheJump() {
        return server.admin().call(client -> {
            try {
                client.getDatabase("admin").runCommand(Document.parse(LIMITED_SLEEP));
                return true;
            } catch (MongoExecutionTimeoutException notYet) {
                return false;
            }
        });
    }

    @Override
    int shorten(LockName name, Duration by) {
        List<Document> earlier = List.of(Document.parse(AGE.formatted(by.toMillis())));
        return withLocks(locks -> (int) locks.updateOne(id(name), earlier).getModifiedCount());
    }

    /** Documents that another program may write in place of a lock. */
    @Override
    public List<Intervention> foreignValues() {
        return withUsedUpToken(
                List.of(
                        document("an expired lock of ShedLock", "{lockUntil: " + LONG_AGO + ", lockedBy: 'foreign'}"),
                        lock("an expiry that is a text", "'foreign'", 1, "'never'"),
                        lock("an expiry that is a number", "'foreign'", 1, "0"),
                        lock("an expiry that is null", "'foreign'", 1, "null"),
                        lock("an expiry that is an array of dates", "'foreign'", 1, "[" + LONG_AGO + "]"),
                        lock("a lock of another program", "'foreign'", 1, FAR_AHEAD),
                        lock("an owner that is a number", "7", 1, FAR_AHEAD),
                        lock("a negative fencing token", "'foreign'", -1, FAR_AHEAD)),
                lock("a free lock with the last fencing token below 2^53", "'foreign'", LAST_TOKEN, LONG_AGO));
    }

    @Override
    public List<Intervention> refusals() {
        return List.of(
                states().state(
                                "blocked writes",
                                "{setUserWriteBlockMode: 1, global: true}",
                                "{setUserWriteBlockMode: 1, global: false}"),
                states().state("a secondary", "{replSetStepDown: 600, force: true}", "{replSetFreeze: 0}"),
                new Intervention("a validator that rejects locks", name -> {
                    setValidator("{absent: {$exists: true}}");
                    states().atEnd(() -> setValidator("{}"));
                }),
                failingWrites("a user without the privilege to write", 13),
                failingWrites("a full disk", 14_031));
    }

    /** Restarts the server after a jump of its clock, because its timers keep their times on the wall clock. */
    @Override
    public void heal() {
        super.heal();
        if (clockMoved) {
            restart();
        }
        clockMoved = false;
        server.awaitElection();
    }

    /** Lets the server answer each write with an error code, because no test should fill the disk or need a login. */
    private Intervention failingWrites(String what, int code) {
        return states().state(
                        what,
                        FAIL_POINT.formatted(
                                "'alwaysOn', data: {failCommands: " + WRITES + ", errorCode: " + code + "}"),
                        FAIL_POINT.formatted("'off'"));
    }

    private void setValidator(String json) {
        Document command = new Document("collMod", COLLECTION).append("validator", Document.parse(json));
        Object _ = server.admin()
                .call(client -> client.getDatabase(MongoAdmin.DATABASE).runCommand(command));
    }

    private Intervention lock(String what, String owner, long token, String expires) {
        return document(
                what,
                "{owner: %s, label: 'foreign', token: {$numberLong: '%s'}, expires: %s}"
                        .formatted(owner, token, expires));
    }

    private Intervention document(String what, String json) {
        return new Intervention(what, name -> {
            Object _ = withLocks(
                    locks -> locks.replaceOne(id(name), Document.parse(json), new ReplaceOptions().upsert(true)));
        });
    }

    private <T> T withLocks(Function<MongoCollection<Document>, T> function) {
        return server.admin()
                .call(client ->
                        function.apply(client.getDatabase(MongoAdmin.DATABASE).getCollection(COLLECTION)));
    }

    private static Document id(LockName name) {
        return new Document("_id", name.value());
    }
}

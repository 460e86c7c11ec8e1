// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import com.mongodb.event.CommandSucceededEvent;
import com.mongodb.event.ConnectionPoolListener;
import io.polylock.servers.MongoServer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/** The client of an application, with a database of its own. It records the commands that it sends. */
final class Mongo implements AutoCloseable {

    private final List<BsonDocument> sent = new CopyOnWriteArrayList<>();
    private final String name = "test-" + UUID.randomUUID();
    private final MongoServer server;
    private final MongoClient client;
    private final CompletableFuture<Boolean> letGo = new CompletableFuture<>();
    private final Map<String, Runnable> actions = new ConcurrentHashMap<>();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private volatile String heldBack = "";

    /** Takes further options for the URL, such as {@code &w=1}. */
    Mongo(MongoServer server, String options) {
        this(server, options, new ConnectionPoolListener() {});
    }

    Mongo(MongoServer server, String options, ConnectionPoolListener poolListener) {
        this.server = server;
        CommandListener recorder = new CommandListener() {
            @Override
            public void commandStarted(CommandStartedEvent event) {
                sent.add(event.getCommand().clone());
                if (event.getCommandName().equals(heldBack)) {
                    letGo.join();
                }
                actions.getOrDefault(event.getCommandName(), () -> {}).run();
            }

            @Override
            public void commandSucceeded(CommandSucceededEvent event) {
                BsonDocument cursor = event.getResponse().getDocument("cursor", new BsonDocument());
                Stream.of("firstBatch", "nextBatch")
                        .flatMap(batch -> cursor.getArray(batch, new BsonArray()).stream())
                        .map(BsonValue::asDocument)
                        .filter(each -> each.containsKey("documentKey"))
                        .forEach(each -> events.add(
                                each.getDocument("documentKey").getString("_id").getValue()));
            }
        };
        client = MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(server.url() + options))
                .applicationName(name)
                .addCommandListener(recorder)
                .applyToConnectionPoolSettings(pool -> pool.addConnectionPoolListener(poolListener))
                .build());
    }

    /** A replica set that accepts fail points, and looks for expired documents every second. */
    static MongoServer startServer() {
        return MongoServer.start("--setParameter=enableTestCommands=1", "--setParameter=ttlMonitorSleepSecs=1");
    }

    MongoClient client() {
        return client;
    }

    MongoDatabase database() {
        return client.getDatabase(name);
    }

    BsonDocument run(String command) {
        return database().runCommand(BsonDocument.parse(command), BsonDocument.class);
    }

    List<BsonDocument> documents() {
        return Commands.firstBatch(run("{find: 'polylock'}"));
    }

    List<BsonDocument> sent(String command) {
        return sent.stream().filter(each -> each.getFirstKey().equals(command)).toList();
    }

    /** The names of the locks in all events that the server has sent. */
    List<String> events() {
        return List.copyOf(events);
    }

    /** Stops each command with this name before it is written, until {@link #letGo}. */
    void holdBack(String command) {
        heldBack = command;
    }

    void letGo() {
        letGo.complete(true);
    }

    /** Runs an action before each command with this name is written. */
    void before(String command, Runnable action) {
        actions.put(command, action);
    }

    /** Makes the server fail the next command of this client with this name. */
    void failNext(String command, String fault) {
        server.admin("{configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['" + command
                + "'], appName: '" + name + "', " + fault + "}}");
    }

    @Override
    public void close() {
        letGo();
        client.close();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import java.time.Duration;
import java.util.function.Function;
import org.bson.Document;

/**
 * Sends commands to one {@code mongod}. Each call has a client of its own, so that it does not depend on connections
 * from before a fault.
 *
 * @param address the host and the port of the server
 */
record MongoAdmin(String address) {

    static final String DATABASE = "polylock";
    static final String REPLICA_SET = "polylock";

    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** The URL for the database of the tests on this node. */
    String url() {
        return "mongodb://" + address + "/" + DATABASE + "?directConnection=true";
    }

    /**
     * Runs a command in the database {@code admin}.
     *
     * @throws IllegalStateException if the command fails
     */
    Document run(String json) {
        return call(client -> client.getDatabase("admin").runCommand(Document.parse(json)));
    }

    /**
     * Calls a function with a new client.
     *
     * @throws IllegalStateException if the driver throws an exception
     */
    <T> T call(Function<MongoClient, T> function) {
        // with polling, the client has one connection less to open and to close
        long millis = LIMIT.toMillis();
        String options = "&serverMonitoringMode=poll&serverSelectionTimeoutMS=" + millis + "&connectTimeoutMS=" + millis
                + "&socketTimeoutMS=" + millis;
        try (MongoClient client = MongoClients.create(url() + options)) {
            return function.apply(client);
        } catch (MongoException e) {
            throw new IllegalStateException("A command to MongoDB on " + address + " failed: " + e.getMessage(), e);
        }
    }

    /**
     * Makes the server a replica set of one node.
     *
     * @param ownAddress the host and the port at which the server reaches itself
     */
    void initiate(String ownAddress) {
        initiate(REPLICA_SET, ownAddress);
    }

    /** The same with another name of the replica set. */
    void initiate(String replicaSet, String ownAddress) {
        run("{replSetInitiate: {_id: '" + replicaSet + "', members: [{_id: 0, host: '" + ownAddress + "'}]}}");
    }

    /**
     * Waits until the server accepts writes.
     *
     * @throws IllegalStateException if it does not within a minute
     */
    void awaitPrimary() {
        if (!call(client -> Await.slowlyWithin(LIMIT, () -> isPrimary(client)))) {
            throw new IllegalStateException("MongoDB on " + address + " did not become the primary within " + LIMIT);
        }
    }

    private static boolean isPrimary(MongoClient client) {
        return client.getDatabase("admin").runCommand(new Document("hello", 1)).getBoolean("isWritablePrimary", false);
    }
}

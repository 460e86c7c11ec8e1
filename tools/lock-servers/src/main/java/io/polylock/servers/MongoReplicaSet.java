// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.bson.Document;

/**
 * Three MongoDB nodes with the default election timeout of 10 s. Clients and nodes reach each node through a proxy, so the network can be
 * split without root. {@link MongoServer} says which program runs. Not thread-safe.
 */
public final class MongoReplicaSet implements AutoCloseable {

    /** What happens to the connections across a split of the network. */
    public enum Split {
        /** They are closed, also new ones. */
        REJECTING,
        /** They stay open, and their data is dropped. The nodes then need about two election timeouts until writes work again. */
        SILENT
    }

    private static final int NODES = 3;
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final String CLIENT = "ordinary-client";
    private static final String SEPARATE_CLIENT = "separate-client";

    /** With test commands, a node names its own port in the first message of each connection that it opens. */
    private static final String[] OPTIONS = {
        "--setParameter=enableTestCommands=1", "--setParameter=shutdownTimeoutMillisForSignaledShutdown=1000"
    };

    /** The time in which the secondaries apply what they have received. It is well below the election timeout. */
    private static final Duration CATCH_UP = Duration.ofSeconds(3);

    private final List<Node> nodes = new ArrayList<>();

    private MongoReplicaSet() {}

    /**
     * Starts the nodes, and returns when there are a primary and two secondaries.
     *
     * @throws IllegalStateException if a node does not start
     */
    public static MongoReplicaSet start() {
        return start(OPTIONS);
    }

    /** Starts the nodes of a shard. */
    static MongoReplicaSet startShard() {
        return start(Stream.concat(Stream.of(OPTIONS), Stream.of("--shardsvr")).toArray(String[]::new));
    }

    private static MongoReplicaSet start(String[] options) {
        MongoReplicaSet set = new MongoReplicaSet();
        try {
            set.initiate(options);
            return set;
        } catch (RuntimeException e) {
            set.close();
            throw e;
        }
    }

    private void initiate(String[] options) {
        List<String> members = new ArrayList<>();
        for (int id = 0; id < NODES; id++) {
            MongoServer server = MongoServer.member(options);
            Node node = new Node(server, new MongoMemberProxy(server.port()));
            nodes.add(node);
            members.add("{_id: " + id + ", host: '" + node.proxy().address() + "'}");
        }
        nodes.getFirst()
                .server()
                .admin("{replSetInitiate: {_id: '" + MongoAdmin.REPLICA_SET + "', members: " + members + "}}");
        nodes.forEach(Node::awaitData);
        var _ = awaitPrimary(nodes);
    }

    /** The URL of the database {@code polylock} with all nodes. It has options, but none that change how the driver works. */
    public String url() {
        return url(CLIENT);
    }

    /** The same for the clients that {@link #cutOffPrimary} leaves with the primary. */
    public String separateUrl() {
        return url(SEPARATE_CLIENT);
    }

    private String url(String appName) {
        return "mongodb://" + addresses() + "/" + MongoAdmin.DATABASE + "?replicaSet=" + MongoAdmin.REPLICA_SET
                + "&appName=" + appName;
    }

    String addresses() {
        return nodes.stream().map(node -> node.proxy().address()).collect(Collectors.joining(","));
    }

    /** Keeps both secondaries behind by this number of whole seconds, so each majority write takes about as long. Zero ends that. */
    public void delaySecondaries(Duration lag) {
        Node primary = awaitPrimary(nodes);
        Document config = primary.server().admin().run("{replSetGetConfig: 1}").get("config", Document.class);
        config.remove("term");
        config.put("version", config.getInteger("version") + 1);
        config.getList("members", Document.class).stream()
                .filter(member ->
                        !member.getString("host").equals(primary.proxy().address()))
                .forEach(member ->
                        member.append("priority", lag.isZero() ? 1 : 0).append("secondaryDelaySecs", lag.toSeconds()));
        primary.server().admin(new Document("replSetReconfig", config).toJson());
    }

    /** The number of connections that clients with these URLs have open. */
    public int clientConnections() {
        return (int) nodes.stream()
                .flatMap(node -> node.proxy().greetings())
                .filter(greeting -> greeting.contains(CLIENT) || greeting.contains(SEPARATE_CLIENT))
                .count();
    }

    /** Sends {@code replSetStepDown} to the primary, and returns when another node accepts writes. */
    public void stepDown() {
        Node primary = awaitPrimary(nodes);
        primary.server().admin("{replSetStepDown: 60}");
        var _ = awaitPrimary(allBut(primary));
    }

    /**
     * Kills the primary, and returns when another node accepts writes.
     *
     * @param meanwhile runs before the election
     */
    public void killPrimary(Runnable meanwhile) {
        Node primary = awaitPrimary(nodes);
        primary.server().kill();
        elect(allBut(primary), meanwhile);
    }

    /**
     * Splits the network for good: the primary and the clients with the {@linkplain #separateUrl separate URL} reach only each other.
     * Returns when another node accepts writes.
     *
     * @param meanwhile runs before the election
     */
    public void cutOffPrimary(Split split, Runnable meanwhile) {
        Node primary = awaitPrimary(nodes);
        Predicate<String> withPrimary = greeting -> greeting.contains(SEPARATE_CLIENT)
                || greeting.contains(":" + primary.server().port() + "\0");
        primary.proxy().cutOff(withPrimary.negate(), split);
        allBut(primary).forEach(node -> node.proxy().cutOff(withPrimary, split));
        elect(allBut(primary), meanwhile);
    }

    /** Lets only the node with more data stand. Two candidates at the same moment would tie, which takes a second election timeout. */
    private static void elect(List<Node> secondaries, Runnable meanwhile) {
        long since = System.nanoTime();
        meanwhile.run();
        Await.slowlyWithin(LIMIT, () -> System.nanoTime() - since > CATCH_UP.toNanos());
        Collections.min(secondaries, Comparator.comparing(Node::lastWrite))
                .server()
                .admin("{replSetFreeze: 60}");
        var _ = awaitPrimary(secondaries);
    }

    /**
     * Restarts the nodes as in MongoDB's manual on maintenance: first one secondary after the other, and then the primary after it has
     * stepped down. Each gets SIGTERM, with a quiesce period of 1 s instead of 15 s.
     */
    public void restartOneByOne() {
        Node primary = awaitPrimary(nodes);
        allBut(primary).forEach(Node::restart);
        stepDown();
        primary.restart();
    }

    private List<Node> allBut(Node excluded) {
        return nodes.stream().filter(node -> !node.equals(excluded)).toList();
    }

    private static Node awaitPrimary(List<Node> candidates) {
        Node first = candidates.getFirst();
        List<Node> found = new ArrayList<>();
        first.await(
                "know a primary",
                hello -> found.addAll(candidates.stream()
                        .filter(node -> node.proxy().address().equals(hello.getString("primary")))
                        .toList()));
        found.getFirst().server().admin().awaitPrimary();
        return found.getFirst();
    }

    @Override
    public void close() {
        nodes.forEach(node -> node.server().close());
        nodes.forEach(node -> node.proxy().close());
    }

    private record Node(MongoServer server, MongoMemberProxy proxy) {

        void restart() {
            server.lifecycle().withProcess(process -> {
                process.supervisor().order("TERM");
                if (!Await.slowlyWithin(LIMIT, () -> process.supervisor().state() == ProcessState.ENDED)) {
                    throw new IllegalStateException(server + " did not shut down within " + LIMIT);
                }
            });
            server.kill(); // only records the end
            server.restart();
            awaitData();
        }

        BsonTimestamp lastWrite() {
            return server.admin()
                    .run("{hello: 1}")
                    .getEmbedded(List.of("lastWrite", "opTime", "ts"), BsonTimestamp.class);
        }

        void awaitData() {
            await(
                    "become a secondary",
                    hello -> hello.getBoolean("secondary") || hello.getBoolean("isWritablePrimary"));
        }

        void await(String aim, Predicate<Document> hello) {
            Document command = new Document("hello", 1);
            if (!server.admin()
                    .call(client -> Await.slowlyWithin(
                            LIMIT, () -> hello.test(client.getDatabase("admin").runCommand(command))))) {
                throw new IllegalStateException(server + " did not " + aim + " within " + LIMIT);
            }
        }
    }
}

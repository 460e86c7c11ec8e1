// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A Galera cluster with default timeouts, on ports of 127.0.0.1. It runs the programs of Debian's packages {@code mariadb-server},
 * {@code galera-4} and {@code rsync}, whatever {@code POLYLOCK_MYSQL_HOME} is. Not thread-safe.
 */
public final class GaleraCluster implements MySqlCluster {

    private static final Path HOME = Path.of("/usr");
    private static final Path PROVIDER = HOME.resolve("lib/galera/libgalera_smm.so");
    private static final Duration SHUTDOWN_LIMIT = Duration.ofSeconds(60);
    private static final int LOWEST_PORT = 10_000;
    private static final int FIRST_EPHEMERAL_PORT = 32_768;

    /** Takes a file that marks the first start, and the command. After a restart the node must join, and not found a second cluster. */
    private static final String FOUND_ONCE = """
            [ -e "$0" ] && exec "$@"
            : >"$0"
            exec "$@" --wsrep-new-cluster
            """;

    private final MySqlNodes nodes = new MySqlNodes();

    private GaleraCluster() {}

    /**
     * Starts the nodes, and returns when all of them accept writes.
     *
     * @throws IllegalStateException if Galera is not installed, or a node does not start
     */
    public static GaleraCluster start() {
        if (!Files.exists(PROVIDER)) {
            throw new IllegalStateException(
                    PROVIDER + " is missing; install the Debian packages mariadb-server, galera-4 and rsync");
        }
        GaleraCluster cluster = new GaleraCluster();
        try {
            cluster.form();
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private void form() {
        List<String> addresses = freeAddresses(3 * SIZE);
        List<String> members = addresses.subList(0, SIZE);
        for (int node = 0; node < SIZE; node++) {
            MySqlProcess.Wrapper wrapper = node == 0 ? GaleraCluster::asFounder : GaleraCluster::asAccount;
            awaitSynced(nodes.add(MySqlServer.start(
                    MySqlHome.in(HOME),
                    options(members, members.get(node), addresses.get(SIZE + node), addresses.get(2 * SIZE + node)),
                    wrapper)));
        }
    }

    private static List<String> options(List<String> all, String own, String forSnapshots, String forIncrements) {
        return List.of(
                "--binlog-format=ROW",
                "--innodb-autoinc-lock-mode=2",
                "--wsrep-on=ON",
                "--wsrep-provider=" + PROVIDER,
                "--wsrep-cluster-address=gcomm://" + String.join(",", all),
                "--wsrep-node-address=" + own,
                "--wsrep-sst-receive-address=" + forSnapshots,
                "--wsrep-provider-options=gcache.size=32M;gmcast.listen_addr=tcp://" + own + ";ist.recv_bind="
                        + forIncrements + ";ist.recv_addr=" + forIncrements);
    }

    /** A node opens these ports late and again at each restart, so they lie below those that Linux gives to other sockets. */
    private static List<String> freeAddresses(int count) {
        return ThreadLocalRandom.current()
                .ints(LOWEST_PORT, FIRST_EPHEMERAL_PORT)
                .distinct()
                .filter(GaleraCluster::canBind)
                .limit(count)
                .mapToObj(port -> LocalPort.HOST + ":" + port)
                .toList();
    }

    private static boolean canBind(int port) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(LocalPort.address(port));
            return true;
        } catch (IOException taken) {
            return false;
        }
    }

    private static List<String> asFounder(List<String> command, Path directory) throws IOException {
        List<String> wrapped = new ArrayList<>(
                List.of("sh", "-c", FOUND_ONCE, directory.resolve("founded").toString()));
        wrapped.addAll(command);
        return asAccount(wrapped, directory);
    }

    private static List<String> asAccount(List<String> command, Path directory) throws IOException {
        ServerAccount account = ServerAccount.giveOwnership(directory);
        var _ = Command.run(List.of("chown", "-R", "--reference=.", "."), directory);
        return account.commandAsAccount(command);
    }

    /** A node closes its clients' connections once, shortly after it has begun to accept them. */
    private static void awaitSynced(MySqlServer server) {
        Runnable await = () -> server.awaitStatus("wsrep_local_state_comment", "Synced");
        try {
            await.run();
        } catch (IllegalStateException e) {
            if (!(e.getCause() instanceof SQLException)) {
                throw e;
            }
            await.run();
        }
    }

    @Override
    public String url() {
        return nodes.url();
    }

    @Override
    public List<MySqlServer> nodes() {
        return nodes.all();
    }

    /** Sets {@code gmcast.isolate}. The node refuses statements on tables with the error 1047 once it has noticed that. */
    @Override
    public void cutOff(int node) {
        nodes.get(node).execute("SET GLOBAL wsrep_provider_options = 'gmcast.isolate=1'");
    }

    /**
     * Shuts a node down in order, starts it again, and returns when it has caught up with the others.
     *
     * @throws IllegalStateException if it does not end, start or catch up in time
     */
    public void restart(int node) {
        MySqlServer server = nodes.get(node);
        long pid = server.pid();
        server.execute("SHUTDOWN");
        if (!Await.slowlyWithin(SHUTDOWN_LIMIT, () -> ProcessState.of(pid) == ProcessState.ENDED)) {
            throw new IllegalStateException(server + " has not ended within " + SHUTDOWN_LIMIT);
        }
        server.kill();
        server.restart();
        awaitSynced(server);
    }

    @Override
    public int clientSessions() {
        return nodes.clientSessions();
    }

    @Override
    public void close() {
        nodes.close();
    }
}

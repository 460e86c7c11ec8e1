// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

/**
 * A database primary and its replica, which must confirm each commit. The methods are the steps of a switchover and of a failover.
 * Every method returns when its effect is complete.
 */
public sealed interface DatabasePair extends AutoCloseable permits PostgresPair, MySqlPair {

    /** The port of the server that was the primary at the start. */
    int primaryPort();

    /** The port of the server that was the replica at the start. */
    int replicaPort();

    /** The URL for clients, with a port of 127.0.0.1 that leads to one of the servers. */
    String urlAt(int port);

    /** The URL for clients that lists both servers, the first primary first. */
    String urlOfBoth();

    /** Ends the writes on the primary in order, and waits until the replica has all of them. The primary then serves reads. */
    void demotePrimary();

    /** Ends the replication. The primary keeps running, and its commits wait without a limit. */
    void cutOffPrimary();

    /** Kills the primary. */
    void killPrimary();

    /** Starts the killed primary again. It accepts writes and confirms them without a replica. */
    void restartPrimaryAlone();

    /** Closes the connections of all clients to the server that was the replica at the start. */
    void terminateReplicaConnections();

    /** Makes the replica accept writes, after it has applied all that it has received. */
    void promoteReplica();

    /**
     * Starts the primary again as the synchronous replica of the promoted server. It must have been demoted before it was killed.
     *
     * @return the same servers with their new roles
     */
    DatabasePair rejoinPrimary();

    /** The number of sessions that clients have on the servers that run. */
    int clientSessions();

    /** Stops both servers. */
    @Override
    void close();
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

/** The running servers of one trial. */
interface Deployment extends AutoCloseable {

    /** The URL for clients. */
    String url();

    /** The URL for the one client that a procedure may cut off together with the primary. */
    default String separateUrl() {
        return url();
    }

    /** The URL for the clients that are opened in each {@link Way}. */
    default String urlOfWays() {
        return url();
    }

    /** How the clients use the servers. */
    default Traffic traffic() {
        return Traffic.USUAL;
    }

    /** The number of connections that clients have to the servers. */
    int clientConnections();

    @Override
    void close();
}

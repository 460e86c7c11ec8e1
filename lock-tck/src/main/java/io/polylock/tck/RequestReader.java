// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Splits the bytes that a client sends on one connection into requests, for a {@link FaultProxy}. */
@FunctionalInterface
public interface RequestReader {

    /** The kinds of results. */
    enum Kind {
        /** A request that concerns a lock. If an operation reads before it writes, the read may have either kind. */
        WORK,
        /** A request that opens the connection, keeps it alive, or subscribes to release signals. */
        UPKEEP,
        /** The end of the connection. */
        END
    }

    /**
     * Waits for the next request and copies all its bytes.
     *
     * @param in the bytes from the client
     * @param copy receives the request, which the proxy forwards; bytes before an {@link Kind#END} are dropped
     * @return the kind of the request; {@link Kind#END} also if the connection ends within a request
     * @throws IOException if the connection breaks, or the bytes are not a request
     */
    Kind read(InputStream in, OutputStream copy) throws IOException;
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;

/**
 * Opens clients of the backend that {@link PostgresFaults} or {@link MySqlFaults} tests. Its locks must be the rows of
 * the table that these classes describe.
 */
public interface JdbcBackendUnderTest {

    /** Opens a client of the server at a URL. */
    LockBackend open(String url);

    /** Opens a client of the server at a URL, all of whose connections are in use. */
    FaultInjector.Pool exhaust(String url);

    /** Creates the table on the server at a URL. */
    void createTable(String url);
}

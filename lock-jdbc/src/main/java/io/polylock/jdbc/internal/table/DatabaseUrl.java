// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.jdbc.internal.pool.ConnectionSource;

/** A URL that the package of its database has checked. */
public interface DatabaseUrl {

    JdbcUrl common();

    /** The product, hosts and database, for messages. */
    String server();

    /** The settings of the backend's own pool. */
    ConnectionSource.Plan pool();
}

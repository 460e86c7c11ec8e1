// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import java.sql.Connection;
import java.sql.SQLException;

/** Opens connections without a pool. */
public interface Connector {

    Connection open() throws SQLException;
}

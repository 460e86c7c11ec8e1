// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.jdbc.internal.driver.TimedConnection;
import java.sql.SQLException;

/** A task in which at most one statement changes something. It may run again after an error that changed nothing. */
public interface Operation<T> {

    T run(TimedConnection connection) throws SQLException;
}

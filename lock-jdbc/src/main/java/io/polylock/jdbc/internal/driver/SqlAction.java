// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import java.sql.SQLException;

/** A call of a driver without a result. */
public interface SqlAction {

    void run() throws SQLException;
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import java.sql.SQLException;

/** A call of a driver with an argument and a result. */
public interface SqlFunction<A, R> {

    R apply(A argument) throws SQLException;
}

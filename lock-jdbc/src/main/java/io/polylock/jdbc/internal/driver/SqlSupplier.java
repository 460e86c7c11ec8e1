// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import java.sql.SQLException;

/** A call of a driver with a result. */
public interface SqlSupplier<T> {

    T get() throws SQLException;
}

// SPDX-License-Identifier: Apache-2.0
/**
 * Where connections come from: the backend's own HikariCP pool, or the data source of an application. The settings of the own pool
 * belong here, and the search for the reason why a pool returns no connection.
 */
@NullMarked
package io.polylock.jdbc.internal.pool;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * The text of the statements for MySQL and MariaDB, their parameters, and the rows that they return. Old and new clients share a table, so
 * a change must keep the stored format.
 */
@NullMarked
package io.polylock.jdbc.internal.mysql.sql;

import org.jspecify.annotations.NullMarked;

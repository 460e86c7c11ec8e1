// SPDX-License-Identifier: Apache-2.0
/** The statements, errors and release signals of MySQL and MariaDB. */
@NullMarked
package io.polylock.jdbc.internal.mysql;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the operations on MySQL and MariaDB. Their URLs, sessions, errors, timeouts and polled release signals belong here, and the text
 * of the statements in {@code sql}.
 */
@NullMarked
package io.polylock.jdbc.internal.mysql;

import org.jspecify.annotations.NullMarked;

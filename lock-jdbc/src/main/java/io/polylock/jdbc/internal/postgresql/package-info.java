// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the operations on PostgreSQL. Its URLs, sessions, errors, repetitions and notifications belong here, and the text of the statements
 * in {@code sql}.
 */
@NullMarked
package io.polylock.jdbc.internal.postgresql;

import org.jspecify.annotations.NullMarked;

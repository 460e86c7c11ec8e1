// SPDX-License-Identifier: Apache-2.0
/** The statements, errors and release signals of PostgreSQL. */
@NullMarked
package io.polylock.jdbc.internal.postgresql;

import org.jspecify.annotations.NullMarked;

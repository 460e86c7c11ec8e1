// SPDX-License-Identifier: Apache-2.0
/** Connections and time limits, for all databases. */
@NullMarked
package io.polylock.jdbc.internal.connection;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/** Selects the database of a backend. */
@NullMarked
package io.polylock.jdbc.internal;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Reads and checks the annotations of a method once, and computes the lock names of a call from its key. A new attribute of {@code
 * @Locked}, a check at the start and a new type of result belong here.
 */
@NullMarked
package io.polylock.spring.internal.method;

import org.jspecify.annotations.NullMarked;

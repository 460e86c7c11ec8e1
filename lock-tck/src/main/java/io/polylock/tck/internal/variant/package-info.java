// SPDX-License-Identifier: Apache-2.0
/**
 * The conditions under which one rule runs several times, and the annotations that select them. A further kind of lease, call or free
 * lock belongs here.
 */
@NullMarked
package io.polylock.tck.internal.variant;

import org.jspecify.annotations.NullMarked;

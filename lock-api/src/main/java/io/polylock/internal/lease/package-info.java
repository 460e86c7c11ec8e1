// SPDX-License-Identifier: Apache-2.0
/**
 * One lease while it lasts: its state, validity, renewals and extensions, and the outcome of its release. Not exported.
 */
@NullMarked
package io.polylock.internal.lease;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Wrappers and listeners by which a rule counts requests and events, and fails or delays requests within the client. They need no hook of
 * the test harness.
 */
@NullMarked
package io.polylock.tck.internal.probe;

import org.jspecify.annotations.NullMarked;

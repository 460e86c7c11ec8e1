// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the steps of a call on threads of the manager, and completes the futures of {@code acquireAsync} and {@code callAsync}.
 * Cancellation belongs here. Not exported.
 */
@NullMarked
package io.polylock.engine.internal.async;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Clocks, timers, thread pools and interrupts, without knowledge of leases or queues. What happens if the JVM cannot start a thread
 * belongs here. Not exported.
 */
@NullMarked
package io.polylock.engine.internal.concurrent;

import org.jspecify.annotations.NullMarked;

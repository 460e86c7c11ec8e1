// SPDX-License-Identifier: Apache-2.0
/**
 * Creates the thread pools, timers and limiters that all calls and leases of a manager share. A new pool or another size belongs
 * here. Not exported.
 */
@NullMarked
package io.polylock.engine.internal.context;

import org.jspecify.annotations.NullMarked;

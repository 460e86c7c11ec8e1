// SPDX-License-Identifier: Apache-2.0
/**
 * The engine: carries out the operations of a lock manager. Not exported. Start at {@link io.polylock.engine.internal.Engine}.
 * {@code docs/development/architecture.md} shows the path of a call, the threads and the order of the monitors.
 */
@NullMarked
package io.polylock.engine.internal;

import org.jspecify.annotations.NullMarked;

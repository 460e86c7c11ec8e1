// SPDX-License-Identifier: Apache-2.0
/**
 * The rules by which a lock survives a failover, a restart and a full memory. {@code RoundTrip} applies them to the scripts of either
 * backend. The backends only send what it asks for, and supply an {@code Arbiter}.
 */
@NullMarked
package io.polylock.redissupport.internal.master;

import org.jspecify.annotations.NullMarked;

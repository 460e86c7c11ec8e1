// SPDX-License-Identifier: Apache-2.0
/**
 * Release signals: the entry of a backend in the waiting lists, and the connection on which one server publishes releases to it. A
 * change of how that connection is checked or restored belongs here. The subscriber of a cluster is in the package {@code cluster}.
 */
@NullMarked
package io.polylock.redis.internal.signal;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * The way of a script from the caller to its reply: the first connection, the queues that share round trips, repetitions, and the
 * confirmation by replicas and sentinels. A change of when a request is sent, or of when its reply counts, belongs here.
 */
@NullMarked
package io.polylock.redisson.internal.execution;

import org.jspecify.annotations.NullMarked;

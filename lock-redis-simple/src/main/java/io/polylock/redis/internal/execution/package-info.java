// SPDX-License-Identifier: Apache-2.0
/**
 * Runs scripts on one server, on the connections of a pool or through a Jedis client, and decides what a failure means for the outcome.
 * A change of queues, of batches or of the acknowledgement by replicas belongs here.
 */
@NullMarked
package io.polylock.redis.internal.execution;

import org.jspecify.annotations.NullMarked;

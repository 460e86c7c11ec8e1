// SPDX-License-Identifier: Apache-2.0
/**
 * Everything that only a Redis Cluster needs. {@code ClusterTopology} knows the master of each slot, {@code ClusterScriptExecutor} follows
 * redirections, and {@code ClusterSignalSubscriber} keeps a channel on the master of each needed slot. A change of routing or of a retry
 * belongs here. Routing reads only the clock of the backend, so that it can be tested in virtual time.
 */
@NullMarked
package io.polylock.redis.internal.cluster;

import org.jspecify.annotations.NullMarked;

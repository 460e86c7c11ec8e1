// SPDX-License-Identifier: Apache-2.0
/**
 * The use of a Redisson client below its public API: sending a script at most once, its connections, its topology, and the meaning of its
 * exceptions. A new version of Redisson is most likely to need a change here.
 */
@NullMarked
package io.polylock.redisson.internal.client;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Finds the current master through Redis Sentinel, and keeps the connections to it. The rules for believing a sentinel are in
 * {@code MasterLocator} and {@code SentinelWatch}, which read only the clock of the backend, so that they can be tested in virtual time.
 * The commands are in {@code SentinelClient}.
 */
@NullMarked
package io.polylock.redis.internal.sentinel;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Release signals on the channels of {@code RLock}s: the subscriptions, their repair, and the delays by which waiting managers take turns.
 * Correctness does not depend on this package.
 */
@NullMarked
package io.polylock.redisson.internal.signal;

import org.jspecify.annotations.NullMarked;

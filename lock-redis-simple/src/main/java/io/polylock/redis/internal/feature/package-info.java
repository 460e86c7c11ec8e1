// SPDX-License-Identifier: Apache-2.0
/**
 * The operations of the SPI on one server. {@code RedisOperations} joins the call of each script with the translation of its reply, and the
 * other classes offer these operations as features. A new operation or feature belongs here.
 */
@NullMarked
package io.polylock.redis.internal.feature;

import org.jspecify.annotations.NullMarked;

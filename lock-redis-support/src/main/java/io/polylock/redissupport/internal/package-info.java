// SPDX-License-Identifier: Apache-2.0
/**
 * What the two Redis backends know about the server, whatever their client: common parts of scripts, the meaning of replies and errors,
 * slots, batch renewal and the listing of several masters. Code that needs a type of Jedis or Redisson belongs to its backend. Not an API.
 */
@NullMarked
package io.polylock.redissupport.internal;

import org.jspecify.annotations.NullMarked;

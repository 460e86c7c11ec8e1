// SPDX-License-Identifier: Apache-2.0
/**
 * The Lua scripts on the record of an {@code RLock}, their keys and arguments, and the translation of their replies. A change of the stored
 * format begins here. Nothing in this package sends a request.
 */
@NullMarked
package io.polylock.redisson.internal.script;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * What the backend says to a server, and what the answers mean: the Lua scripts, their keys and arguments, and the translation of replies
 * and errors. A change of the stored format begins here. Nothing in this package sends a request.
 */
@NullMarked
package io.polylock.redis.internal.script;

import org.jspecify.annotations.NullMarked;

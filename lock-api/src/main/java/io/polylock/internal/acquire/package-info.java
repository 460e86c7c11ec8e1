// SPDX-License-Identifier: Apache-2.0
/**
 * The steps of a call that waits for one slot: each acquire request, what follows from its answer, and the repetition of the first
 * call of a JVM. Blocking and asynchronous calls share these steps. Not exported.
 */
@NullMarked
package io.polylock.internal.acquire;

import org.jspecify.annotations.NullMarked;

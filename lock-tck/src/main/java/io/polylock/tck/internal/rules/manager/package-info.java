// SPDX-License-Identifier: Apache-2.0
/** The rules about what a manager adds to a backend: waiting, asynchronous calls, permits, leaders, listeners, capacity and closing. */
@NullMarked
package io.polylock.tck.internal.rules.manager;

import org.jspecify.annotations.NullMarked;

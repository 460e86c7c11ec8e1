// SPDX-License-Identifier: Apache-2.0
/**
 * The queues of calls that wait for a lock. They decide which call asks the store and when: polls, release signals, hand-overs,
 * turns with other managers, and the reason of a timeout. They send no acquire request. Not exported.
 */
@NullMarked
package io.polylock.internal.queue;

import org.jspecify.annotations.NullMarked;

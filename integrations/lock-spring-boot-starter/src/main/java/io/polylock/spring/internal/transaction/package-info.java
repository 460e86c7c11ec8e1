// SPDX-License-Identifier: Apache-2.0
/**
 * Follows Spring's transactions. It keeps a lock until the transaction of the caller has ended, rolls back after a loss, and reports data
 * from before the lock. {@code SpringTransactions} is the entry for calls, and {@code TransactionEvents} that for Spring. Support for a
 * further kind of resource belongs here.
 */
@NullMarked
package io.polylock.spring.internal.transaction;

import org.jspecify.annotations.NullMarked;

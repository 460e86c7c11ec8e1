// SPDX-License-Identifier: Apache-2.0
/**
 * The property {@code polylock.fence}: each JDBC or JPA transaction of a locked call claims the rows of its locks. The statements are
 * in lock-jdbc. These classes load only if the property is set.
 *
 * <p>A call with {@code @Locked} and {@code @Transactional} takes this path:
 *
 * <ol>
 *   <li>Once it has its locks, {@code SpringFence} registers it on its thread as a {@code FencedCall}.
 *   <li>Spring begins the transaction and tells {@code FenceEvents}, which creates a {@code FencedTransaction}.
 *   <li>That <em>claims</em> the row of each lock in its {@code FencedDatabase}: it locks the row and stores the fencing token. A
 *       refusal rolls the transaction back.
 *   <li>The method runs. An inner transaction <em>borrows</em> the {@code ClaimedRows} of the outer one, because it would wait for
 *       them in vain.
 *   <li>Before the commit, the transaction checks its claims. After it, the call records that a lost lock no longer needs to fail it.
 * </ol>
 */
@NullMarked
package io.polylock.spring.internal.fence;

import org.jspecify.annotations.NullMarked;

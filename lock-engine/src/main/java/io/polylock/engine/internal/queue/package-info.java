// SPDX-License-Identifier: Apache-2.0
/**
 * The queues of calls that wait for a lock. They decide which call asks the store and when, but send no acquire request. Not exported.
 *
 * <p>A call for a lock that another manager holds takes this path:
 *
 * <ol>
 *   <li>It joins the {@code WaitQueue} of its lock as a {@code Waiter}. {@code WaitQueues} is the only entrance, and has the monitor.
 *   <li>It asks for its next {@code WaitStep}. Only the first waiter is told to send a request; the others pause.
 *   <li>The store answers that the lock is taken. {@code HeadSchedule} plans the next request, and a {@code QueueSubscriber}
 *       subscribes to releases. {@code SubscriptionState} records its progress.
 *   <li>A release signal makes the request due. The waiter is woken, gets the lock and leaves the queue.
 *   <li>Its release <em>hands the lock over</em> to the next waiter in one request. A series of hand-overs is this manager's
 *       <em>turn</em>. After it, {@code TurnPauses} pauses the queue for other managers and programs.
 *   <li>If the deadline comes first, {@code TimeoutReason} builds the exception. A request that starts just before the deadline gets a
 *       little <em>overtime</em> for its answer.
 * </ol>
 *
 * <p>{@code ReaderAdmission} lets readers ask in parallel, and {@code Overload} reorders a queue that cannot keep up.
 */
@NullMarked
package io.polylock.engine.internal.queue;

import org.jspecify.annotations.NullMarked;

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
 *
 * <h2>Waiting</h2>
 *
 * <p>Of the calls of a manager that wait for one lock, only the first asks the store. Its intervals vary by up to 20 %, and end with
 * the holder's TTL at the latest.
 *
 * <table>
 *   <caption>Waiting</caption>
 *   <tr><th>the first call asks<th>when
 *   <tr><td>with release signals <td>at each signal, and by a <i>safety poll</i> after 5 s
 *   <tr><td>without signals, or after a failure <td>after 10 ms, doubled up to 1 s, and sooner if the holder changes
 *   <tr><td>behind a holder of another program in Redis or PostgreSQL, except an {@code RLock}, or an owner of 32 hexadecimal digits
 *       in PostgreSQL <td>at least every 100 ms
 *   <tr><td>as a writer behind readers <td>every second
 *   <tr><td>for the last time <td>50 ms or four round trips before the deadline
 * </table>
 *
 * <p>Only the safety poll finds a free lock whose signal was lost or went to a frozen manager. The same holds if the manager's own
 * lease is revoked, or if a new holder's TTL ends before the call has asked again.
 *
 * <p>In one turn, a manager hands the lock over to its own calls up to 16 times within 50 ms. While other managers wait, it stops
 * after 3 hand-overs, once it has served the calls that waited at the start. Then it pauses for 500 ms at most, so that another
 * manager gets the lock.
 *
 * <h2>The order of turns</h2>
 *
 * <table>
 *   <caption>The order of turns</caption>
 *   <tr><th>store<th>the next turn goes to
 *   <tr><td>Redis, PostgreSQL, memory, a quorum of these <td>the manager that has waited longest, so each of n managers waits for n -
 *       1 turns
 *   <tr><td>Redisson <td>normally the manager whose last turn is longest ago
 *   <tr><td>MongoDB <td>the manager that has waited longest, unless it is slow to ask. It then loses its place
 *   <tr><td>MySQL, MariaDB <td>the first manager whose poll finds the lock free. The shares are equal on average
 *   <tr><td>a store without release signals, such as PostgreSQL behind PgBouncer or a standalone MongoDB <td>any manager that polls.
 *       One that acquires the lock again right after each release can starve the others
 * </table>
 *
 * <p>A manager that has just begun to wait can overtake the woken one. If the woken manager is frozen, the lock stays free for half a
 * second at most.
 *
 * <h2>Overload</h2>
 *
 * <p>When more calls want a lock than it can serve, it keeps its rate. The other calls get {@code LockTimeoutException} at their
 * deadlines. A call then reaches the front of the queue when its wait is nearly over, which has these effects:
 *
 * <table>
 *   <caption>Overload</caption>
 *   <tr><th>effect<th>remedy
 *   <tr><td>The calls that are served also use most of their wait. <td>Choose a wait that your callers can afford.
 *   <tr><td>A call with a shorter wait than the others times out before its turn. <td>Give all calls for a lock the same wait,
 *       including those of {@code acquireAll}.
 *   <tr><td>An {@code acquireAll} keeps its first lock while it waits for a busy second one, and passes the calls that began after it.
 *       <td>Limit the calls that a batch starts at once.
 *   <tr><td>An {@code acquireAll} of two popular names is served less often if several managers compete. <td>Send the work for these
 *       names to one process.
 *   <tr><td>Permits keep only about half of their rate if each call has another TTL. <td>Use a few fixed TTLs.
 *   <tr><td>If readers and writers compete, or the store is very slow, later calls can overtake earlier ones. <td>Do not rely on the
 *       order of calls.
 * </table>
 *
 * <p>When the store itself is too slow for all calls, a call that is not served gets {@code LockBackendException}, because its lock
 * may have been free. The newest requests are then sent first.
 *
 * <h2>Overtime</h2>
 *
 * <p>Under overload, a call reaches the front of the queue when its wait is nearly over. Its request or hand-over then gets
 * <i>overtime</i>: it may take an eighth of the timeout, 250 ms by default, but no longer than the whole wait. An {@code acquireAll}
 * that has used half of its wait for one lock gets an overtime for the requests of the others. It waits for no busy lock after its
 * deadline. It keeps its age in the queue of each lock, so a transfer passes the deposits that began after it.
 *
 * <p>Overtime is too short for a writer that must wait for readers, and for a very slow store. There, writers that have used half of
 * their wait give way to a later one. On such a store, the first and last requests of an overload fail and are undone. The usual order
 * returns when the store has answered within the overtime for the length of one wait. A wait below an eighth of the timeout, such as
 * the rest of the wait of an {@code acquireAll}, never marks the store as slow, because it can be too short for any answer.
 *
 * <h2>Why each rule of waiting exists</h2>
 *
 * <p>Each test in this table fails if its rule is switched off.
 *
 * <table>
 *   <caption>Why each rule of waiting exists</caption>
 *   <tr><th>rule<th>without it<th>test
 *   <tr><td>A request of {@code acquireAll} has overtime. <td>A call that gets its first lock late releases it unused.
 *       <td>{@code AcquireAllTest.overtimeServesTheFreeLocksAfterABusyOne}
 *   <tr><td>A call keeps its age for its next lock. <td>Deposits starve the transfers.
 *       <td>{@code AcquireAllTest.theWaitForASecondLockPassesYoungerCalls}
 *   <tr><td>After a busy lock, the rounds of {@code acquireAll} start with two locks and double. <td>The call asks for many later
 *       locks in vain. <td>{@code AcquireAllTest.afterABusyLockTheRoundsStartSmall}
 *   <tr><td>A manager pauses for another program. <td>The polls of that program rarely find the lock free.
 *       <td>{@code ForeignPollsTest.aManagerPausesAfterEachTurnUntilTheOtherProgramIsGone}
 *   <tr><td>A manager that does not use its turn is assumed dead. <td>Each turn is followed by a long pause.
 *       <td>{@code TurnsTest.aBusyManagerPausesLongOnlyOnceForAFrozenOne}
 *   <tr><td>A turn ends after three hand-overs while others wait. <td>The other managers wait longer.
 *       <td>{@code TurnsTest.eachManagerGetsItsTurn}
 *   <tr><td>The poll interval shrinks when the holder changes. <td>Managers that poll get few grants.
 *       <td>{@code HandOverSeriesTest.managersWithoutReleaseSignalsTakeTurns}
 *   <tr><td>An overloaded queue sends no last request for each call. <td>Each timeout costs a request.
 *       <td>{@code OverloadTest.anOverloadedQueueSendsNoLastRequestForEachCall}
 *   <tr><td>On a slow store, late writers give way. <td>The calls at the front time out during their requests.
 *       <td>{@code OverloadedStoreTest.oneLockKeepsItsRateIfARoundTripIsLongerThanTheOvertime}
 *   <tr><td>Beside readers, late writers give way. <td>Writers time out before the readers have finished.
 *       <td>{@code RushSimulationTest.onOneManager}
 *   <tr><td>Under overload, the newest requests go first. <td>The store works for requests that are given up, and their locks stay
 *       taken. <td>{@code OverloadedStoreTest.asynchronousCallsKeepTheRateOfTheStore}
 *   <tr><td>A batch shrinks on a slow store. <td>Whole batches are answered too late.
 *       <td>{@code OverloadedStoreTest.aRequestQueueKeepsTheRateOfTheStore}
 *   <tr><td>Waiting releases reduce the limit of new requests. <td>The store grants more locks than it releases.
 *       <td>{@code AsyncRequestsTest.releasesKeepUpWithGrantsUnderOverload}
 * </table>
 */
@NullMarked
package io.polylock.engine.internal.queue;

import org.jspecify.annotations.NullMarked;

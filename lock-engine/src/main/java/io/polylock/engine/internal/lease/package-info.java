// SPDX-License-Identifier: Apache-2.0
/**
 * One lease while it lasts: its state, validity, renewals and extensions, and the outcome of its release. Not exported.
 *
 * <p>A lease takes this path:
 *
 * <ol>
 *   <li>A {@code Grant} becomes an {@code ActiveLease}. The application gets its {@code LeaseHandle}.
 *   <li>{@code LeaseState} keeps its {@code Validity}: the TTL minus an allowance for clock drift, counted from before the request.
 *   <li>After a third of the TTL, {@code RenewalScheduler} passes it to {@code LeaseRenewer}, in a batch with other leases. Each
 *       confirmed renewal starts a new validity.
 *   <li>If the validity ends first, or the store no longer has the lock, {@code ActiveLease} reports the loss to the listeners and the
 *       holder.
 *   <li>The release waits for running renewals through the {@code RequestPermit}, and then frees the lock or hands it to the next
 *       waiter.
 * </ol>
 */
@NullMarked
package io.polylock.engine.internal.lease;

import org.jspecify.annotations.NullMarked;

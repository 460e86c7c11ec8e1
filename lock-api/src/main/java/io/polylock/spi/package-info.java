// SPDX-License-Identifier: Apache-2.0
/**
 * The SPI: the interfaces that a backend implements. A backend answers each request once; the engine waits, renews and undoes.
 *
 * <h2>Required</h2>
 *
 * <p>A backend implements two types: {@link io.polylock.spi.LockBackend} acquires, renews and releases, and
 * {@link io.polylock.spi.LockBackendFactory} opens it from a {@link io.polylock.spi.BackendUrl}. A request is a
 * {@link io.polylock.spi.LockRequest} with a {@link io.polylock.spi.LockName} and an {@link io.polylock.spi.OwnerToken}.
 * The answers are {@link io.polylock.spi.Acquisition} and {@link io.polylock.spi.Ownership}.
 *
 * <h2>Optional features</h2>
 *
 * <p>Each is a {@link io.polylock.spi.BackendFeature}.
 *
 * <ul>
 *   <li>For applications: {@link io.polylock.spi.Fencing}, {@link io.polylock.spi.ReadLeases}, and
 *       {@link io.polylock.spi.Inspection} with {@link io.polylock.spi.Holder}.
 *   <li>For speed: {@link io.polylock.spi.ReleaseSignals}, {@link io.polylock.spi.Handover},
 *       {@link io.polylock.spi.AsyncRequests}, and {@link io.polylock.spi.BatchRenewal} with {@link io.polylock.spi.RenewResult}.
 *   <li>Facts about the store or its client: {@link io.polylock.spi.Sharding} and {@link io.polylock.spi.ResendingClient}.
 * </ul>
 *
 * <h2>Only for a node of a quorum</h2>
 *
 * <p>{@link io.polylock.spi.QuorumMember},
 * {@link io.polylock.spi.AsyncQuorumMember},
 * {@link io.polylock.spi.Vote},
 * {@link io.polylock.spi.Memory}.
 *
 * <h2>Helpers</h2>
 *
 * <p>{@link io.polylock.spi.Deadline},
 * {@link io.polylock.spi.LockClock},
 * and the package {@code io.polylock.spi.support} of lock-engine.
 */
@NullMarked
package io.polylock.spi;

import org.jspecify.annotations.NullMarked;

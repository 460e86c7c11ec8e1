// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.engine.internal.common.Slot;
import io.polylock.spi.LockRequest;
import java.util.OptionalLong;

/**
 * A lock that the store has granted.
 *
 * @param slot the lock and the permit
 * @param request the request that it granted
 * @param validity counted from before the request was sent
 */
public record Grant(Slot slot, LockRequest request, OptionalLong fencingToken, Validity validity) {}

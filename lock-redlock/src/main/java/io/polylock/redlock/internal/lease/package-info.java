// SPDX-License-Identifier: Apache-2.0
/**
 * Acquires, renews and releases a lease on a majority of the nodes. All decisions on which exclusion and fencing tokens depend are here.
 */
@NullMarked
package io.polylock.redlock.internal.lease;

import org.jspecify.annotations.NullMarked;

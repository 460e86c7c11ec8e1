// SPDX-License-Identifier: Apache-2.0
/**
 * The start and the end of leases in a manager: a grant becomes a lease, a release may become a hand-over or be postponed, and a
 * closing manager waits for all of them. Not exported.
 */
@NullMarked
package io.polylock.engine.internal.lifecycle;

import org.jspecify.annotations.NullMarked;

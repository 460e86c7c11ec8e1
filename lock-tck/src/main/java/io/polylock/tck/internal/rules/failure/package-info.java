// SPDX-License-Identifier: Apache-2.0
/** The rules about failed requests: unknown outcomes, the reported errors, and faults of connections and of the store. */
@NullMarked
package io.polylock.tck.internal.rules.failure;

import org.jspecify.annotations.NullMarked;

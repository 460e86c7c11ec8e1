// SPDX-License-Identifier: Apache-2.0
/**
 * The rules about a lease itself: acquiring, exclusion, expiry, renewal, release, validity, tokens and input, also between processes.
 * Each group of rules is a nested class of {@code LockBackendTck}.
 */
@NullMarked
package io.polylock.tck.internal.rules.lease;

import org.jspecify.annotations.NullMarked;

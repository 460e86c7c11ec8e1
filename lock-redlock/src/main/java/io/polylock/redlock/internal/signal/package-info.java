// SPDX-License-Identifier: Apache-2.0
/** Combines the release signals of the nodes into one signal for each release. */
@NullMarked
package io.polylock.redlock.internal.signal;

import org.jspecify.annotations.NullMarked;

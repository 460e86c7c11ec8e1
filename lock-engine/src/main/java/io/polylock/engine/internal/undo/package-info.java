// SPDX-License-Identifier: Apache-2.0
/**
 * Releases what the store may have granted to a request with an unknown outcome. The order, repetitions and limits of these releases
 * belong here. Not exported.
 */
@NullMarked
package io.polylock.engine.internal.undo;

import org.jspecify.annotations.NullMarked;

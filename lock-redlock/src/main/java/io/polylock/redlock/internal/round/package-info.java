// SPDX-License-Identifier: Apache-2.0
/**
 * Sends one request to several nodes, and decides how long to wait for slow or silent ones. The caller decides what the answers mean.
 */
@NullMarked
package io.polylock.redlock.internal.round;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * The rules about the optional features of a backend, such as release signals, read leases and asynchronous requests. The rules of a new
 * feature belong here.
 */
@NullMarked
package io.polylock.tck.internal.rules.feature;

import org.jspecify.annotations.NullMarked;

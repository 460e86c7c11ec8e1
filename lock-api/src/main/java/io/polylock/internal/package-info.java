// SPDX-License-Identifier: Apache-2.0
/** Checks arguments, and finds the backend and the engine. Not an API. */
@NullMarked
package io.polylock.internal;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/** Helpers that the backends of this project share. Not an API: other backends use {@code io.polylock.spi}. */
@NullMarked
package io.polylock.engine.internal.support;

import org.jspecify.annotations.NullMarked;

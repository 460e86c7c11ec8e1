// SPDX-License-Identifier: Apache-2.0
/** A lock registry for Spring Integration. */
@NullMarked
package io.polylock.integration;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * Options, settings and checks that all packages of the engine use. A limit, a default or a new option of a lock belongs here. Not
 * exported.
 */
@NullMarked
package io.polylock.engine.internal.common;

import org.jspecify.annotations.NullMarked;

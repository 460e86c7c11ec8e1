// SPDX-License-Identifier: Apache-2.0
/**
 * Delivers events to listeners and to the JDK Flight Recorder. A new event needs a method of the publisher and a type for the
 * recorder. Not exported.
 */
@NullMarked
package io.polylock.engine.internal.event;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * The JVMs that the rules about processes start: their program, its commands, and the Java agent that shifts their wall clock. The agent
 * loads from the boot class path, so its two classes may use only the JDK.
 */
@NullMarked
package io.polylock.tck.internal.process;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/**
 * The test harness as the rules see it: its methods, the faults that it has injected, the names of what it may lack, and the summary of
 * its run. A new hook of a harness needs a change here.
 */
@NullMarked
package io.polylock.tck.internal.harness;

import org.jspecify.annotations.NullMarked;

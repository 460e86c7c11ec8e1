// SPDX-License-Identifier: Apache-2.0
/** The check of {@code .ci/run} that no test is lost. It compares what JUnit discovers with what the steps select and report. */
@NullMarked
package io.polylock.selection;

import org.jspecify.annotations.NullMarked;

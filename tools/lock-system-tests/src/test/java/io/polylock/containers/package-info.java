// SPDX-License-Identifier: Apache-2.0
/** The test kit on stores that Testcontainers starts. */
@NullMarked
package io.polylock.containers;

import org.jspecify.annotations.NullMarked;

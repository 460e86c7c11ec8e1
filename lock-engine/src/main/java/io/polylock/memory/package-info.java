// SPDX-License-Identifier: Apache-2.0
/** A backend in the memory of the JVM, for unit tests of applications and as an example for authors of backends. */
@NullMarked
package io.polylock.memory;

import org.jspecify.annotations.NullMarked;

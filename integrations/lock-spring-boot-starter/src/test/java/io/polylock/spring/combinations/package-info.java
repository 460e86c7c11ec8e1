// SPDX-License-Identifier: Apache-2.0
/** Generates calls of locked methods and judges them by what reaches the stores. Sees only the public API of the starter. */
@NullMarked
package io.polylock.spring.combinations;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/** Common uses of locks, with a test for each. The manual shows the marked snippets. */
@NullMarked
package com.example.recipes;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
/** The complete examples of the guides, and the tests that run them. */
@NullMarked
package com.example.guide;

import org.jspecify.annotations.NullMarked;

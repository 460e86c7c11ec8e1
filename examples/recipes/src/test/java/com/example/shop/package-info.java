// SPDX-License-Identifier: Apache-2.0
/** The application of the guide for Spring Boot. */
@NullMarked
package com.example.shop;

import org.jspecify.annotations.NullMarked;

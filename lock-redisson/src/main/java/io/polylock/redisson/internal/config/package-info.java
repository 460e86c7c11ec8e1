// SPDX-License-Identifier: Apache-2.0
/**
 * The client that the backend creates for a URL: its options or file, the checks that explain a mistake in them, and its lifetime. A new
 * option of the URL belongs here.
 */
@NullMarked
package io.polylock.redisson.internal.config;

import org.jspecify.annotations.NullMarked;

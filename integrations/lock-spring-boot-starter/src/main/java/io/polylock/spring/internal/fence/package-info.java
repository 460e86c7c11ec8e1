// SPDX-License-Identifier: Apache-2.0
/**
 * The property {@code polylock.fence}: each JDBC or JPA transaction of a locked call claims the rows of its locks. This package decides
 * when, and for which transaction; the statements are in lock-jdbc. Its classes load only if the property is set.
 */
@NullMarked
package io.polylock.spring.internal.fence;

import org.jspecify.annotations.NullMarked;

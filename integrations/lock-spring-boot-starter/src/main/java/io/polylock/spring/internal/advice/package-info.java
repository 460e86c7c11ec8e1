// SPDX-License-Identifier: Apache-2.0
/**
 * The place of the lock in Spring's proxy. {@code LockedInterceptor} receives each call and selects its path. The other classes look at
 * the proxy of a bean: calls that bypass it, retries around the lock, and its type in test slices.
 */
@NullMarked
package io.polylock.spring.internal.advice;

import org.jspecify.annotations.NullMarked;

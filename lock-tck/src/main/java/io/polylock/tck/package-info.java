// SPDX-License-Identifier: Apache-2.0
/**
 * The test kit for lock backends. To test a backend, extend {@link io.polylock.tck.UrlTck}, or
 * {@link io.polylock.tck.LockBackendTck} if no URL opens it.
 *
 * <p>The rules are in the packages below {@code internal}, which are not API. The parts of {@link io.polylock.tck.FaultProxy} stay in
 * this package, because they use members of it that would otherwise become API.
 */
@NullMarked
package io.polylock.tck;

import org.jspecify.annotations.NullMarked;

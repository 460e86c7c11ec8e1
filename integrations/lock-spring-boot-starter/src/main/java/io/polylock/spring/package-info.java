// SPDX-License-Identifier: Apache-2.0
/**
 * Distributed locks for Spring Boot applications. Start at {@link io.polylock.spring.Locked}.
 *
 * <p>The classes of this package that are not public declare the beans of the starter and check them at the start. Spring names a
 * configuration by its class, also in {@code spring.autoconfigure.exclude}, so these classes stay here. The packages below {@code
 * internal} are not API.
 */
@NullMarked
package io.polylock.spring;

import org.jspecify.annotations.NullMarked;

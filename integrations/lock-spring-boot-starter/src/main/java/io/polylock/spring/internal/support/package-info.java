// SPDX-License-Identifier: Apache-2.0
/**
 * What all other packages of the starter use: the properties, the failure of a start, warnings, threads and the context of a thread. A
 * new property belongs in {@code PolylockProperties}.
 */
@NullMarked
package io.polylock.spring.internal.support;

import org.jspecify.annotations.NullMarked;

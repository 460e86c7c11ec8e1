// SPDX-License-Identifier: Apache-2.0
/**
 * Calls that must not block their thread: methods that return a {@code Mono} or a {@code Flux}, suspend functions, and futures on an
 * event loop. {@code ReactiveCall} runs one subscription. The leases are in the context of the subscriber, and so are the reactive
 * transactions that the call watches.
 */
@NullMarked
package io.polylock.spring.internal.reactive;

import org.jspecify.annotations.NullMarked;

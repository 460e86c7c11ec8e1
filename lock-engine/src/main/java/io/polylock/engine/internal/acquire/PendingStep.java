// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.acquire;

import io.polylock.engine.internal.concurrent.Interruptible;
import java.util.concurrent.CompletableFuture;

/**
 * A step whose answer may not have arrived yet.
 *
 * @param answer completes when it has, on any thread
 * @param rest takes the answer, for example to create a lease or an undo; must run once afterwards
 */
public record PendingStep<T>(CompletableFuture<?> answer, Interruptible<T> rest) {}

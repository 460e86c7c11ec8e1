// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.time;

import java.util.concurrent.CompletableFuture;

/** A thread that {@link WorkerThreads} has started, and the result of its work. */
public record WorkerThread<T>(Thread thread, CompletableFuture<T> result) {}

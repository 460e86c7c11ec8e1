// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

/** Work that an interrupt of its thread may end. */
@FunctionalInterface
public interface Interruptible<T> {

    T run() throws InterruptedException;
}

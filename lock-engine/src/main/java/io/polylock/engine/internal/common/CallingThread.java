// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.common;

/** The thread that has called for a lock. It keeps no reference to the thread, and the name that the thread had at that time. */
public record CallingThread(long id, String name) {

    /** Stands for the thread of a lease that is still on its way to its call. */
    public static final CallingThread UNKNOWN = new CallingThread(0, "");

    public static CallingThread current() {
        Thread thread = Thread.currentThread();
        return new CallingThread(thread.threadId(), thread.getName());
    }

    /** Returns the text with which a thread dump begins the thread. */
    @Override
    public String toString() {
        return equals(UNKNOWN) ? "unknown" : "#" + id + " \"" + name + "\"";
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.engine.internal.support.SafeLog;
import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Logs each text once. It keeps the texts, so they must not name a lock. Thread-safe. */
public final class OneTimeLog {

    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    public OneTimeLog() {}

    public void warn(String text) {
        log(Level.WARNING, text);
    }

    public void log(Level level, String text) {
        if (logged.add(text)) {
            SafeLog.log(level, text);
        }
    }
}

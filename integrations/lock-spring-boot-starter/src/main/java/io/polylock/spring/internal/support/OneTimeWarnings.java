// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.support;

import io.polylock.spring.Locked;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.LogFactory;

/** Logs each warning once, because its cause repeats with every call. Thread-safe. */
public final class OneTimeWarnings {

    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    public void warn(String message) {
        warn(message, message);
    }

    /** Logs only the first message with this key. */
    public void warn(String key, String message) {
        if (logged.add(key)) {
            LogFactory.getLog(Locked.class).warn(message);
        }
    }
}

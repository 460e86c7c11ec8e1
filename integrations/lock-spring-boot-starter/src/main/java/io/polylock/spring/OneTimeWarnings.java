// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.LogFactory;

/** Logs each warning once, because its cause repeats with every call. Thread-safe. */
final class OneTimeWarnings {

    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    void warn(String message) {
        if (logged.add(message)) {
            LogFactory.getLog(Locked.class).warn(message);
        }
    }

    void inform(String message) {
        if (logged.add(message)) {
            LogFactory.getLog(Locked.class).info(message);
        }
    }
}

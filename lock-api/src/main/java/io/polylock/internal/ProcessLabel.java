// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Creates the default label of a manager. Reads the host name without a name service, because that can block for
 * seconds.
 */
public final class ProcessLabel {

    private static final String UNKNOWN = "unknown";

    private ProcessLabel() {}

    /** Returns the host name and the process id, such as {@code web-1:4711}. */
    public static String label() {
        long processId = ProcessHandle.current().pid();
        String label = hostName() + ":" + processId;
        try {
            Checks.label(label);
            return label;
        } catch (IllegalArgumentException invalidHostName) {
            return UNKNOWN + ":" + processId;
        }
    }

    private static String hostName() {
        for (String variable : new String[] {"HOSTNAME", "COMPUTERNAME"}) {
            String value = System.getenv(variable);
            if (value != null && !value.isBlank()) {
                return value;
            }
        }
        try (InputStream file = new FileInputStream("/etc/hostname")) { // Files would load 20 more classes
            String name = new String(file.readAllBytes(), UTF_8).strip();
            return name.isEmpty() ? UNKNOWN : name;
        } catch (IOException noSuchFile) {
            return UNKNOWN;
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.process;

import java.util.List;

/** The regional settings of a worker process. They differ between processes, because a backend must not depend on them. */
enum Region {
    /** Ahead of UTC, with its own rules for upper and lower case and a decimal comma. */
    EAST("Asia/Tokyo", "tr", "TR", "ISO-8859-1"),

    /** Behind UTC, with its own digits. */
    WEST("America/Los_Angeles", "ar", "EG", "UTF-8");

    private final String timeZone;
    private final String language;
    private final String country;
    private final String charset;

    Region(String timeZone, String language, String country, String charset) {
        this.timeZone = timeZone;
        this.language = language;
        this.country = country;
        this.charset = charset;
    }

    static Region ofWorker(int number) {
        return number % 2 == 1 ? EAST : WEST;
    }

    List<String> jvmOptions() {
        return List.of(
                "-Duser.timezone=" + timeZone,
                "-Duser.language=" + language,
                "-Duser.country=" + country,
                "-Dfile.encoding=" + charset);
    }

    @Override
    public String toString() {
        return timeZone + ", " + language + "-" + country + ", " + charset;
    }
}

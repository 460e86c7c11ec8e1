// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** What each virtual thread of a {@link Crowd} asks for. */
enum CrowdLoad {
    SHORT_WAIT("one name, short wait", Duration.ofMillis(200), Duration.ofMillis(5)),
    LONG_WAIT("one name, long wait", Crowd.LONG_WAIT, Duration.ZERO),
    DISTINCT_NAMES("distinct names", Crowd.LONG_WAIT, Duration.ZERO);

    private final String title;
    private final Duration longestWait;
    private final Duration work;

    CrowdLoad(String title, Duration longestWait, Duration work) {
        this.title = title;
        this.longestWait = longestWait;
        this.work = work;
    }

    /** The name for each caller. No earlier call has used these names. */
    List<String> newNames(int callers) {
        return this == DISTINCT_NAMES
                ? Stream.generate(Loads::newName).limit(callers).toList()
                : Collections.nCopies(callers, Loads.newName());
    }

    String title() {
        return title;
    }

    Duration longestWait() {
        return longestWait;
    }

    Duration work() {
        return work;
    }
}

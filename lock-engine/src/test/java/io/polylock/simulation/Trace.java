// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The calls, requests and faults of a run. */
final class Trace {

    private static final int SHORT = 40;

    private final List<Line> lines = new ArrayList<>();

    /** @param lock empty if the line concerns all locks */
    private record Line(long at, String lock, String text) {
        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%10.2f ms  %s", at / 1e6, text);
        }
    }

    void add(long at, String lock, String text) {
        lines.add(new Line(at, lock, text));
    }

    List<String> all() {
        return lines.stream().map(Line::toString).toList();
    }

    /** The lines about a lock and its permits around a point in time. */
    List<String> around(String lock, long time) {
        List<Line> ofLock = lines.stream()
                .filter(line -> line.lock.startsWith(lock) || lock.startsWith(line.lock))
                .toList();
        long before = ofLock.stream().filter(line -> line.at <= time).count();
        return ofLock.stream()
                .skip(Math.max(0, Math.min(before - SHORT / 2, ofLock.size() - SHORT)))
                .limit(SHORT)
                .map(Line::toString)
                .toList();
    }

    long fingerprint() {
        return lines.hashCode();
    }
}

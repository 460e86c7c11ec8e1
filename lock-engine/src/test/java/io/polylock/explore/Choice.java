// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

/** A step that a thread can take next. */
record Choice(String description, Kind kind) {

    enum Kind {
        NORMAL,
        /** The step counts towards {@link Bounds#faults}. */
        FAULT
    }

    static Choice normal(String description) {
        return new Choice(description, Kind.NORMAL);
    }

    static Choice fault(String description) {
        return new Choice(description, Kind.FAULT);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

/** Thrown in the threads that are still running when their schedule has ended, so that they end too. */
final class ScheduleAborted extends Error {

    private static final long serialVersionUID = 1L;

    ScheduleAborted() {
        super("the schedule has ended", null, false, false);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.LockMode;
import java.util.List;

/**
 * What one {@link SoakClient} does.
 *
 * @param names the names of the locks, whose indexes identify them in the reports
 * @param firstLock the client uses this lock and the later ones
 * @param mode whether the client reads or writes
 * @param pauseMillis the longest pause between two calls
 */
record Role(List<String> names, int firstLock, LockMode mode, int pauseMillis) {

    /** A writer of locks that have no readers. */
    static Role exclusive(List<String> names) {
        return new Role(names, 0, LockMode.WRITE, 10);
    }

    /** Two readers and a writer of the last lock. The writer pauses for longer, so that groups can form. */
    static List<Role> onTheLast(List<String> names) {
        Role reader = new Role(names, names.size() - 1, LockMode.READ, 40);
        return List.of(reader, reader, new Role(names, names.size() - 1, LockMode.WRITE, 200));
    }
}

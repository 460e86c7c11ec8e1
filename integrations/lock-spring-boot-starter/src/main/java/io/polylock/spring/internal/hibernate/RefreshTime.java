// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.hibernate;

/** When the entities of open-in-view are compared with their rows, and the words for its messages. */
public enum RefreshTime {
    BEFORE_METHOD("from before its lock", "did not run", HibernateSession.REMEDY),

    /** The method is running and may have used the old values, so an entity must keep the version that refuses such a write. */
    BEFORE_FIRST_CLAIM(
            "from before its first transaction",
            "was stopped",
            "put @Transactional on the locked method, or load the entities only within its transactions");

    final String origin;
    final String outcome;
    final String remedy;

    RefreshTime(String origin, String outcome, String remedy) {
        this.origin = origin;
        this.outcome = outcome;
        this.remedy = remedy;
    }
}

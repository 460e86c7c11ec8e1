// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.MongoDriverInformation;
import com.mongodb.client.MongoClient;

/** Refuses an unsupported driver at the start, because it may otherwise fail with a linkage error at the first lock. */
final class DriverVersion {

    private DriverVersion() {}

    static void require() {
        try {
            // The driver has no public version number, and has this method from 5.6 on.
            var _ = MongoClient.class.getMethod("appendMetadata", MongoDriverInformation.class);
        } catch (NoSuchMethodException missing) {
            throw new IllegalStateException(
                    "lock-mongodb needs MongoDB's driver 5.6 or later, as in Spring Boot 4.0; upgrade it, or keep the locks in another store",
                    missing);
        }
    }
}

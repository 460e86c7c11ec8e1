// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.client.MongoDatabase;
import java.util.concurrent.TimeUnit;

/** Detects a driver without timeouts for single operations, which would otherwise fail with a linkage error at the first lock. */
final class DriverVersion {

    private DriverVersion() {}

    static void require() {
        try {
            var _ = MongoDatabase.class.getMethod("withTimeout", long.class, TimeUnit.class);
        } catch (NoSuchMethodException missing) {
            throw new IllegalStateException(
                    "lock-mongodb needs MongoDB's driver 5.2 or later, as in Spring Boot 3.4; upgrade it, or keep the locks in another store",
                    missing);
        }
    }
}

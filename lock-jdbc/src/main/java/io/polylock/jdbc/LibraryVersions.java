// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import com.zaxxer.hikari.HikariConfig;
import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.driver.DriverClasses;
import java.util.Optional;
import org.postgresql.Driver;

/** Refuses unsupported libraries at the start, because they may otherwise fail with a linkage error at a later request. */
final class LibraryVersions {

    private LibraryVersions() {}

    /** @param product empty if only the first connection will show the database */
    static void require(Optional<Product> product) {
        requireHikari();
        // An application on MySQL may leave this driver out.
        if (product.orElse(Product.POSTGRESQL) == Product.POSTGRESQL
                && DriverClasses.find("org.postgresql.Driver").isPresent()) {
            requirePostgresDriver();
        }
    }

    private static void requireHikari() {
        try {
            // HikariCP has no public version number, and has this method from 7.0 on.
            var _ = HikariConfig.class.getMethod("getCredentialsProvider");
        } catch (NoSuchMethodException _) {
            throw tooOld("HikariCP 7.0", "com.zaxxer:HikariCP");
        }
    }

    private static void requirePostgresDriver() {
        Driver driver = new Driver();
        int major = driver.getMajorVersion();
        if (major < 42 || (major == 42 && driver.getMinorVersion() < 7)) {
            throw tooOld("PostgreSQL's driver 42.7", "org.postgresql:postgresql");
        }
    }

    private static IllegalStateException tooOld(String lowest, String artifact) {
        return new IllegalStateException(
                "lock-jdbc needs " + lowest + " or later, as in Spring Boot 4.0; upgrade " + artifact);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.internal.connection.DriverClasses;

/** The two drivers. This module depends on neither, because of their licences, so it finds their classes by name. */
enum MySqlDriver {
    CONNECTOR_J("com.mysql:mysql-connector-j", "com.mysql.cj.jdbc.Driver"),
    MARIADB("org.mariadb.jdbc:mariadb-java-client", "org.mariadb.jdbc.Driver");

    private final String artifact;
    private final String className;

    MySqlDriver(String artifact, String className) {
        this.artifact = artifact;
        this.className = className;
    }

    String className() {
        return className;
    }

    void requirePresent() {
        if (DriverClasses.find(className).isEmpty()) {
            throw new IllegalArgumentException(
                    "the driver for this jdbc URL is not on the class path; add " + artifact);
        }
    }
}

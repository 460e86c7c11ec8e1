// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.util.stream.Stream;

/** The JDBC drivers for MariaDB and MySQL. Each of them works with both servers. */
enum MySqlDriver {
    MARIADB("mariadb", "disable"),
    CONNECTOR_J("mysql", "DISABLED");

    private final String subprotocol;
    private final String withoutTls;

    MySqlDriver(String subprotocol, String withoutTls) {
        this.subprotocol = subprotocol;
        this.withoutTls = withoutTls;
    }

    /**
     * The driver in the setting {@code POLYLOCK_MYSQL_DRIVER}, or else that of MariaDB.
     *
     * @throws IllegalArgumentException if the setting is wrong
     */
    static MySqlDriver configured() {
        String wanted = Setting.MYSQL_DRIVER.value().orElse(MARIADB.subprotocol);
        return Stream.of(values())
                .filter(driver -> driver.subprotocol.equals(wanted))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        Setting.MYSQL_DRIVER + " must be mariadb or mysql, or not set, but was " + wanted));
    }

    /**
     * The URL of the database {@code polylock}. It turns TLS off, because a proxy must read the requests. Without TLS,
     * a driver needs the public key of MySQL to send a password.
     */
    String url(String address, String user) {
        return "jdbc:" + subprotocol + "://" + address + "/" + MySqlTemplate.NAME + "?user=" + user + "&sslMode="
                + withoutTls + "&allowPublicKeyRetrieval=true";
    }

    /** The URL with a password, which must not need escaping. */
    String url(String address, String user, String password) {
        return url(address, user) + "&password=" + password;
    }
}

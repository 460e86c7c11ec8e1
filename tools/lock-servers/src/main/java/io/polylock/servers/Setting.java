// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.util.Optional;
import java.util.stream.Stream;

/** Settings of the machine: a system property, or else an environment variable. A blank value counts as not set. */
enum Setting {
    /** If this is {@code docker}, servers without a URL are started in containers. */
    SERVERS("polylock.servers", "POLYLOCK_SERVERS"),
    REDIS_URL("polylock.redis.url", "POLYLOCK_REDIS_URL"),
    REDIS_BINARY("polylock.redis.binary", "POLYLOCK_REDIS_BINARY"),
    POSTGRES_URL("polylock.postgres.url", "POLYLOCK_POSTGRES_URL"),
    /** The directory above {@code bin}. */
    POSTGRES_HOME("polylock.postgres.home", "POLYLOCK_POSTGRES_HOME"),
    MYSQL_URL("polylock.mysql.url", "POLYLOCK_MYSQL_URL"),
    /** The directory above {@code bin} or {@code sbin}, of MariaDB or MySQL. */
    MYSQL_HOME("polylock.mysql.home", "POLYLOCK_MYSQL_HOME"),
    /** The subprotocol of the URLs, which selects the driver: {@code mariadb} or {@code mysql}. */
    MYSQL_DRIVER("polylock.mysql.driver", "POLYLOCK_MYSQL_DRIVER"),
    MONGODB_URL("polylock.mongodb.url", "POLYLOCK_MONGODB_URL"),
    /** The directory above {@code bin}. */
    MONGODB_HOME("polylock.mongodb.home", "POLYLOCK_MONGODB_HOME");

    private final String property;
    private final String variable;

    Setting(String property, String variable) {
        this.property = property;
        this.variable = variable;
    }

    Optional<String> value() {
        return Stream.of(
                        Optional.ofNullable(System.getProperty(property)), Optional.ofNullable(System.getenv(variable)))
                .flatMap(Optional::stream)
                .filter(value -> !value.isBlank())
                .findFirst();
    }

    @Override
    public String toString() {
        return variable + " (system property " + property + ")";
    }
}

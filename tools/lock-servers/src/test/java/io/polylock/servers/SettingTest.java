// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** In this test, the value of each setting is its own name. */
@Tag("tools")
class SettingTest {

    private static final List<String> VARIABLES = List.of(
            "POLYLOCK_SERVERS",
            "POLYLOCK_REDIS_URL",
            "POLYLOCK_REDIS_BINARY",
            "POLYLOCK_POSTGRES_URL",
            "POLYLOCK_POSTGRES_HOME",
            "POLYLOCK_MYSQL_URL",
            "POLYLOCK_MYSQL_HOME",
            "POLYLOCK_MYSQL_DRIVER",
            "POLYLOCK_MONGODB_URL",
            "POLYLOCK_MONGODB_HOME");

    private static final List<String> PROPERTIES = List.of(
            "polylock.servers",
            "polylock.redis.url",
            "polylock.redis.binary",
            "polylock.postgres.url",
            "polylock.postgres.home",
            "polylock.mysql.url",
            "polylock.mysql.home",
            "polylock.mysql.driver",
            "polylock.mongodb.url",
            "polylock.mongodb.home");

    @Test
    void everyEnvironmentVariableIsRead() throws IOException {
        Map<String, String> environment =
                VARIABLES.stream().collect(Collectors.toMap(Function.identity(), name -> name));

        assertThat(settings(List.of(), environment)).contains(VARIABLES);
    }

    @Test
    void everySystemPropertyIsRead() throws IOException {
        List<String> options =
                PROPERTIES.stream().map(name -> "-D" + name + "=" + name).toList();

        assertThat(settings(options, Map.of())).contains(PROPERTIES);
    }

    private static String settings(List<String> options, Map<String, String> environment) throws IOException {
        try (ChildJvm child = ServerStarter.start("settings", options, environment)) {
            return ServerStarter.printedLine(child);
        }
    }
}

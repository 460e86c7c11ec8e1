// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoCollection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("mongodb")
@Tag("tools")
class MongoServerIT {

    @Test
    void aReplicaSetOfOneNodeKeepsItsDataInARestartAndLeavesNothingBehind() {
        Path directory;
        long pid;
        try (MongoServer server = MongoServer.start("--setParameter=ttlMonitorSleepSecs=7")) {
            assertThat(server.admin("{hello: 1}")).contains("\"setName\": \"polylock\"");
            assertThat(server.admin("{getParameter: 1, ttlMonitorSleepSecs: 1}"))
                    .contains("Secs\": 7");
            assertThatThrownBy(() -> server.admin("{nonsense: 1}"))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("no such command");
            assertThat(insertAndCount(server)).isEqualTo(1);

            server.pause();
            assertThat(ProcessState.of(server.pid())).isEqualTo(ProcessState.STOPPED);
            server.kill();
            server.restart();
            assertThat(insertAndCount(server)).isEqualTo(2);

            server.kill();
            server.restartEmpty();
            assertThat(insertAndCount(server)).isEqualTo(1);
            directory = server.lifecycle().directory();
            pid = server.pid();
        }
        assertThat(directory).doesNotExist();
        assertThat(ProcessState.of(pid)).isEqualTo(ProcessState.ENDED);
    }

    @Test
    void aStandaloneServerBelongsToNoReplicaSet() {
        try (MongoServer server = MongoServer.standalone()) {
            assertThat(server.admin("{hello: 1}")).doesNotContain("setName");
            assertThat(insertAndCount(server)).isEqualTo(1);
        }
    }

    @Test
    void aMissingProgramIsReportedWithItsRemedy(@TempDir Path empty) throws IOException {
        assertThat(forTests(Map.of("POLYLOCK_MONGODB_HOME", empty.toString())))
                .startsWith("There is no mongod in " + empty.resolve("bin"))
                .contains("install MongoDB", "set POLYLOCK_MONGODB_HOME");
        assertThat(forTests(Map.of("POLYLOCK_MONGODB_HOME", "", "PATH", empty.toString())))
                .startsWith("There is no mongod on the PATH");
    }

    @Test
    void aSettingNamesAnExternalServer() throws IOException {
        assertThat(forTests(Map.of("POLYLOCK_MONGODB_URL", "mongodb://db.invalid/shop")))
                .isEqualTo("mongodb://db.invalid/shop");
        assertThat(forTests(Map.of("POLYLOCK_MONGODB_URL", "redis://:secret@db.invalid")))
                .contains("mongodb:// or mongodb+srv://")
                .doesNotContain("secret");
    }

    private static String forTests(Map<String, String> settings) throws IOException {
        Map<String, String> environment = new HashMap<>(Map.of("POLYLOCK_MONGODB_URL", "", "POLYLOCK_SERVERS", ""));
        environment.putAll(settings);
        try (ChildJvm child = ServerStarter.start("mongodb-url", ChildJvm.SMALL, environment)) {
            return ServerStarter.printedLine(child);
        }
    }

    private static long insertAndCount(MongoServer server) {
        return server.admin().call(client -> {
            MongoCollection<Document> collection = client.getDatabase(MongoAdmin.DATABASE)
                    .getCollection("test")
                    .withWriteConcern(WriteConcern.JOURNALED);
            collection.insertOne(new Document());
            return collection.countDocuments();
        });
    }
}

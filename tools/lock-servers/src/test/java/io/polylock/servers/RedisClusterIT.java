// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@Tag("tools")
class RedisClusterIT {

    private static final String KEY = "{orders}42";
    private static final String SECOND = "{orders}43";

    private static List<String> ask(RedisServer server, String... words) {
        return new ClusterNode(server).ask(words);
    }

    @Test
    void leavesNeitherProcessesNorFiles() {
        List<RedisServer> masters;
        List<Path> directories;
        try (RedisCluster cluster = RedisCluster.start(RedisServerOptions.DEFAULTS.withPassword("p w"))) {
            masters = cluster.masters();
            directories = masters.stream().map(RedisServer::directory).toList();

            assertThat(directories)
                    .allSatisfy(directory -> assertThat(directory).exists());
            assertThat(cluster.url())
                    .startsWith(
                            "redis+cluster://:p%20w@127.0.0.1:" + masters.get(0).port() + ",127.0.0.1:")
                    .endsWith("," + masters.get(2).host() + ":" + masters.get(2).port());
        }

        assertThat(directories).allSatisfy(directory -> assertThat(directory).doesNotExist());
        assertThat(masters).allSatisfy(master -> assertThatThrownBy(master::pid).hasMessageContaining("CLOSED"));
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class Slot {

        private final RedisCluster cluster = RedisCluster.start(RedisServerOptions.DEFAULTS);

        @AfterAll
        void end() {
            cluster.close();
        }

        @Test
        void belongsToOneMaster() {
            RedisServer owner = cluster.ownerOf(KEY);

            assertThat(ask(owner, "SET", KEY, "v")).containsExactly("OK");
            assertThatThrownBy(() -> ask(cluster.strangerTo(KEY), "GET", KEY))
                    .hasMessageContaining("MOVED " + cluster.slotOf(KEY) + " " + owner.host() + ":" + owner.port());
        }

        @Test
        void canBeMovedKeyByKey() {
            RedisServer from = cluster.ownerOf(KEY);
            RedisServer to = cluster.strangerTo(KEY);
            ask(from, "MSET", KEY, "v", SECOND, "w");

            SlotMigration migration = cluster.beginMigration(KEY);
            migration.moveKey(KEY);

            assertThatThrownBy(() -> ask(from, "GET", KEY)).hasMessageContaining("ASK");
            assertThat(ask(from, "GET", SECOND)).containsExactly("w");
            assertThatThrownBy(() -> ask(from, "MGET", KEY, SECOND)).hasMessageContaining("TRYAGAIN");

            migration.finish();

            assertThat(cluster.ownerOf(KEY)).isEqualTo(to);
            assertThat(ask(to, "MGET", KEY, SECOND)).containsExactly("v", "w");
        }
    }

    @Nested
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    class Replica {

        private RedisCluster cluster;

        @BeforeAll
        void start() {
            cluster = RedisCluster.startWithReplicas(RedisServerOptions.DEFAULTS);
        }

        @AfterAll
        void end() {
            cluster.close();
        }

        @Test
        void takesThePlaceOfItsMasterWhenToldAndOfOneThatDiesByItself() {
            RedisServer told = cluster.masters().get(0);
            cluster.promoteReplicaOf(told);

            assertThat(ask(cluster.replicaOf(told), "ROLE")).startsWith("master");

            RedisServer dead = cluster.masters().get(1);
            dead.kill();
            cluster.awaitPromotion(dead);
            dead.restart();
            cluster.awaitWhole();

            assertThat(ask(cluster.replicaOf(dead), "ROLE")).startsWith("master");
            assertThat(ask(dead, "ROLE")).startsWith("slave");
        }
    }
}

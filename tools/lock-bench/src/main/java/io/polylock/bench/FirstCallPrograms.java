// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClients;
import io.polylock.LockManager;
import java.io.IOException;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import org.bson.Document;
import org.redisson.Redisson;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.SetParams;

/**
 * The programs that {@link FirstCall} measures. The first argument of each is a new name. They use no other class of the benchmark, no
 * lambda and no concatenation, because a fresh JVM pays for each of them.
 */
final class FirstCallPrograms {

    private FirstCallPrograms() {}

    /** Takes a URL. */
    static final class FirstGrant {
        public static void main(String[] arguments) throws IOException, InterruptedException {
            report(LockManager.open(arguments[1])
                    .lock(arguments[0])
                    .tryAcquire()
                    .isPresent());
        }
    }

    /** Takes the URL of each server. */
    static final class FirstOfJedis {
        public static void main(String[] arguments) throws IOException {
            boolean set = true;
            for (int index = 1; index < arguments.length; index++) {
                Jedis redis = new Jedis(arguments[index]);
                set &= redis.set(
                                arguments[0],
                                "owner",
                                SetParams.setParams().nx().px(30_000))
                        != null;
            }
            report(set);
        }
    }

    /** Takes a URL. Redisson always has a pool; this one opens one connection instead of 24. */
    static final class FirstOfRedisson {
        public static void main(String[] arguments) throws IOException {
            Config config = new Config().setCodec(StringCodec.INSTANCE);
            config.useSingleServer()
                    .setAddress(arguments[1])
                    .setConnectionMinimumIdleSize(1)
                    .setSubscriptionConnectionMinimumIdleSize(0);
            report(Redisson.create(config).getBucket(arguments[0]).setIfAbsent("owner", Duration.ofSeconds(30)));
        }
    }

    /** Takes a JDBC URL. */
    static final class FirstOfJdbc {
        public static void main(String[] arguments) throws IOException, SQLException {
            PreparedStatement insert = DriverManager.getConnection(arguments[1])
                    .prepareStatement("INSERT INTO bench_bare VALUES (?, 'owner', CURRENT_TIMESTAMP)");
            insert.setString(1, arguments[0]);
            report(insert.executeUpdate() == 1);
        }
    }

    /** Takes a URL and its database. */
    static final class FirstOfMongoDb {
        public static void main(String[] arguments) throws IOException {
            report(MongoClients.create(arguments[1])
                    .getDatabase(arguments[2])
                    .getCollection("bench_bare")
                    .withWriteConcern(WriteConcern.MAJORITY.withJournal(true))
                    .insertOne(new Document("_id", arguments[0]))
                    .wasAcknowledged());
        }
    }

    /** Prints the outcome, and ends the JVM when its input ends. */
    private static void report(boolean succeeded) throws IOException {
        System.out.println(succeeded);
        System.in.readAllBytes();
        System.exit(0);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;
import static com.mongodb.client.model.Filters.not;
import static com.mongodb.client.model.Updates.set;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoCollection;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.servers.MongoServer;
import io.polylock.servers.testing.TestManagers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongUnaryOperator;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The recipe for a fenced write loses no update, whichever of two holders reads and writes first. */
@Tag("mongodb")
class FencedDocumentIT {

    // snippet: fenced
    boolean update(MongoCollection<Document> accounts, long id, Lease lease, LongUnaryOperator change) {
        long token = lease.fencingToken().orElseThrow();
        MongoCollection<Document> durable = accounts.withWriteConcern(WriteConcern.MAJORITY);
        Document account = durable.findOneAndUpdate(and(eq("_id", id), not(gt("token", token))), set("token", token));
        if (account == null) {
            return false; // a later lease has claimed the document, or there is none
        }
        long cents = change.applyAsLong(account.getLong("cents"));
        return durable.updateOne(and(eq("_id", id), eq("token", token)), set("cents", cents))
                        .getMatchedCount()
                == 1;
    }
    // end

    @Test
    void theOlderHolderIsRefused() throws InterruptedException {
        try (MongoServer server = MongoServer.start();
                Mongo mongo = new Mongo(server, "");
                LockManager locks = TestManagers.open("memory:FencedDocumentIT")) {
            MongoCollection<Document> accounts = mongo.database().getCollection("accounts");
            accounts.insertOne(new Document("_id", 1L).append("cents", 0L));
            Lease first = endedLease(locks);
            Lease second = endedLease(locks);
            Lease third = endedLease(locks);

            assertThat(update(accounts, 1, first, cents -> {
                        assertThat(update(accounts, 1, second, later -> later + 10))
                                .isTrue();
                        return cents + 1;
                    }))
                    .isFalse();
            assertThat(update(accounts, 1, third, cents -> {
                        assertThat(update(accounts, 1, second, earlier -> earlier + 1))
                                .isFalse();
                        return cents + 100;
                    }))
                    .isTrue();
            assertThat(update(accounts, 1, third, cents -> cents + 1000)).isTrue();
            assertThat(update(accounts, 2, third, cents -> cents)).isFalse();

            assertThat(accounts.distinct("cents", Long.class)).containsExactly(1110L);
        }
    }

    private static Lease endedLease(LockManager locks) throws InterruptedException {
        try (Lease lease = locks.lock("accounts/1").tryAcquire().orElseThrow()) {
            return lease;
        }
    }

    @Test
    void theDocumentationShowsTheTestedCode() throws IOException {
        Path root = Path.of(System.getProperty("polylock.root"));
        String source =
                Files.readString(root.resolve("lock-mongodb/src/test/java/io/polylock/mongodb/FencedDocumentIT.java"));
        String start = "// snippet: fenced\n";
        String marked = source.substring(source.indexOf(start) + start.length(), source.indexOf("    // end\n"));

        assertThat(Files.readString(root.resolve("docs/backends/mongodb.md")))
                .contains("```java\n" + marked.indent(-4) + "```\n");
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.bson.Document;

/** A client of MongoDB whose connections are all in use. A command keeps its connection while its listener waits. */
final class ExhaustedMongoPool implements FaultInjector.Pool {

    private static final int SIZE = 2;
    private static final String BLOCKED = "whatsmyuri";
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final AtomicInteger inUse = new AtomicInteger();
    private final List<Thread> users = new ArrayList<>();
    private final MongoClient client;
    private final LockBackend backend;
    private volatile boolean givenBack;

    ExhaustedMongoPool(String url, Function<MongoDatabase, LockBackend> backends) {
        this.client = MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(url))
                .applyToConnectionPoolSettings(pool -> pool.maxSize(SIZE))
                .addCommandListener(new Blocker())
                .build());
        MongoDatabase database = client.getDatabase(MongoAdmin.DATABASE);
        this.backend = backends.apply(database);
        for (int i = 0; i < SIZE; i++) {
            Thread user = new Thread(() -> database.runCommand(new Document(BLOCKED, 1)), "polylock-pool-user");
            user.setDaemon(true);
            user.start();
            users.add(user);
        }
        if (!Await.within(LIMIT, () -> inUse.get() == SIZE)) {
            close();
            throw new IllegalStateException("the connections were not in use within " + LIMIT);
        }
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public void giveBack() {
        givenBack = true;
        if (!Await.within(LIMIT, () -> users.stream().noneMatch(Thread::isAlive))) {
            throw new IllegalStateException("the connections were not given back within " + LIMIT);
        }
    }

    @Override
    public void close() {
        try (client) {
            giveBack();
        }
    }

    private final class Blocker implements CommandListener {

        @Override
        public void commandStarted(CommandStartedEvent event) {
            if (event.getCommandName().equals(BLOCKED)) {
                inUse.incrementAndGet();
                boolean _ = Await.slowlyWithin(LIMIT, () -> givenBack);
            }
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockHolder;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.ThreadLocks;
import io.polylock.spring.Locked;
import io.polylock.spring.PolylockAutoConfiguration;
import java.time.Duration;
import java.util.concurrent.locks.ReadWriteLock;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** The code on the page of read-write locks reads beside another reader, and writes alone. */
@Execution(ExecutionMode.SAME_THREAD) // the snippets share a name
class ReadWriteTest {

    private static final String URL = "memory:read-write";

    @AutoClose
    private final LockManager locks = LockManager.open(URL);

    private final Catalog catalog = new Catalog(locks);

    /** Each method returns the holder of the lock. */
    record Catalog(LockManager locks) {
        String export() {
            return locks.holder("catalog").flatMap(LockHolder::label).orElseThrow();
        }

        String rebuild() {
            return export();
        }
    }

    @Test
    void aPlainLockReadsAndWrites() throws InterruptedException {
        // snippet: read-write
        DistributedLock write = locks.lock("catalog");
        DistributedLock read = write.withMode(LockMode.READ);

        String page = read.call(Duration.ofSeconds(5), lease -> catalog.export()); // beside other readers
        write.run(Duration.ofSeconds(30), lease -> catalog.rebuild()); // alone
        // end
        assertThat(page).isEqualTo("readers (1)");
    }

    private String exportWithThreadLocks() {
        ReadWriteLock lock = ThreadLocks.of(locks).readWriteLock("catalog");
        lock.readLock().lock();
        try {
            return catalog.export();
        } finally {
            lock.readLock().unlock();
        }
    }

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    static class Shop {
        private final Catalog catalog;

        Shop(LockManager locks) {
            this.catalog = new Catalog(locks);
        }

        @Locked(value = "catalog", mode = LockMode.READ)
        public String export() {
            return catalog.export();
        }

        @Locked("catalog")
        public void rebuild() {
            catalog.rebuild();
        }
    }

    @Test
    void threadLocksAndTheAnnotationReadBesideAnotherReader() throws InterruptedException {
        Lease other = locks.lock("catalog").withMode(LockMode.READ).tryAcquire().orElseThrow();
        try (ConfigurableApplicationContext application = new SpringApplicationBuilder(Shop.class)
                .properties("polylock.url=" + URL, "polylock.wait-for=0s", "spring.main.banner-mode=off")
                .run()) {
            Shop shop = application.getBean(Shop.class);

            assertThat(exportWithThreadLocks()).isEqualTo("readers (2)");
            assertThat(shop.export()).isEqualTo("readers (2)");
            assertThatThrownBy(shop::rebuild).isInstanceOf(LockTimeoutException.class);
        }
        other.close();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.testing.ReplacedLibrary;
import io.polylock.spi.BackendUrl;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class DriverVersionTest {

    @Test
    void anOlderDriverEndsTheStart() throws Exception {
        Path jar = Path.of("target", "unsupported", "mongodb-driver-sync.jar");

        assertThat(ReplacedLibrary.failureWith(jar, Start.class))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageStartingWith("lock-mongodb needs MongoDB's driver 5.6 or later");
    }

    public static final class Start implements Runnable {
        @Override
        public void run() {
            new MongoLockBackendFactory()
                    .open(BackendUrl.parse("mongodb://localhost/shop"))
                    .close();
        }
    }
}

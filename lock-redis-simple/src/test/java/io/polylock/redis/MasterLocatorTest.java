// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.TestRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.TestRequests.failure;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.sentinel.MasterLocator;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class MasterLocatorTest {

    private static final String ADDRESS = "*2\r\n$9\r\n127.0.0.1\r\n$4\r\n6379\r\n";
    private static final String CONFIGURATION = "*2\r\n$12\r\nconfig-epoch\r\n$1\r\n1\r\n";

    @Test
    void aMasterStaysSuspectedUntilASentinelAnswers() {
        try (FakeServer sentinel = FakeServer.replyingWith(ADDRESS + CONFIGURATION)) {
            BackendParts parts = new BackendParts(sentinel.url("").replace("redis:", "redis+sentinel:") + "/orders");
            MasterLocator locator = parts.connections.locator();
            BackendUrl.Host master = locator.master(Deadline.in(ANSWER_WITHIN));
            locator.suspect(master);

            for (int i = 0; i < 2; i++) {
                assertThat(failure(() -> locator.master(Deadline.in(Duration.ZERO)))
                                .outcome())
                        .isEqualTo(Outcome.NOT_APPLIED);
            }
            assertThat(locator.master(Deadline.in(ANSWER_WITHIN))).isEqualTo(master);
            locator.close();
            parts.close();
        }
    }
}

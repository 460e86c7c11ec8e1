// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.TestRequests.ANSWER_WITHIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redis.internal.connection.DirectConnectionPool;
import io.polylock.redis.internal.execution.ServerCheck;
import io.polylock.redissupport.internal.master.Masters;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import org.junit.jupiter.api.Test;

class ServerCheckTest {

    @Test
    void isPendingUntilOneCheckHasEnded() {
        ServerCheck check = new ServerCheck(new Masters(new BackendThreads("test", LockClock.system())));
        assertThat(check.isPending()).isTrue();
        assertThat(check.isPending()).isTrue();

        try (FakeServer server = FakeServer.replyingWith("$0\r\n\r\n");
                BackendParts parts = new BackendParts(server.url(""));
                DirectConnectionPool pool = parts.pool()) {
            check.run(pool, Deadline.in(ANSWER_WITHIN));
        }

        assertThat(check.isPending()).isFalse();
    }
}

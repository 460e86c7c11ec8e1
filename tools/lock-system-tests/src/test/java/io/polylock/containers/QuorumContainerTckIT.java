// SPDX-License-Identifier: Apache-2.0
package io.polylock.containers;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.QuorumMember;
import io.polylock.tck.UrlTck;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;

/** Runs the test kit on a quorum of three containers. */
@Testcontainers
@Tag("containers")
class QuorumContainerTckIT extends UrlTck {

    @Container
    static final GenericContainer<?> FIRST = redis();

    @Container
    static final GenericContainer<?> SECOND = redis();

    @Container
    static final GenericContainer<?> THIRD = redis();

    /** New nodes would otherwise be excluded for the longest TTL. */
    @BeforeAll
    static void trustTheNodes() {
        for (String address : addresses()) {
            try (LockBackend node = LockBackend.open(BackendUrl.parse("redis://" + address))) {
                node.feature(QuorumMember.class).orElseThrow().vouch(Duration.ofSeconds(30));
            }
        }
    }

    @Override
    protected String storeUrl() {
        return "redlock://" + String.join(",", addresses()) + "?maxTtl="
                + Duration.ofDays(365).toMillis();
    }

    private static List<String> addresses() {
        return Stream.of(FIRST, SECOND, THIRD)
                .map(node -> node.getHost() + ":" + node.getFirstMappedPort())
                .toList();
    }

    private static GenericContainer<?> redis() {
        return new GenericContainer<>("redis:7-alpine").withExposedPorts(6379);
    }
}

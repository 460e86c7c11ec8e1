// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The actuator endpoint. The example transfer-service tests it over HTTP. */
class LocksEndpointTest {

    private static final Duration WAIT = Duration.ofSeconds(30);

    @AutoClose
    private final LockManager manager =
            LockManager.open("memory:" + UUID.randomUUID(), ManagerOptions.DEFAULTS.withCloseGrace(Duration.ZERO));

    private final LocksEndpoint endpoint = new LocksEndpoint(manager, WAIT);

    @Test
    void existsOnlyIfItIsExposed() {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withPropertyValues("polylock.url=memory:LocksEndpointTest");

        runner.run(context -> assertThat(context).doesNotHaveBean(LocksEndpoint.class));
        runner.withPropertyValues("management.endpoints.web.exposure.include=locks")
                .run(context -> assertThat(context).hasSingleBean(LocksEndpoint.class));
    }

    @Test
    void showsTheHundredOldestAndCountsAll() throws InterruptedException {
        try (var _ = manager.lock("oldest").acquire(WAIT);
                var _ = manager.acquireAll(
                        IntStream.range(0, 600).mapToObj(i -> "a/" + i).toList(), WAIT)) {
            for (String part : List.of("leases", "store")) {
                assertThat(endpoint.locks(null))
                        .extractingByKey(part)
                        .extracting("count")
                        .isEqualTo(601);
                assertThat(endpoint.locks(null))
                        .extractingByKey(part)
                        .extracting("oldest", LIST)
                        .hasSize(100)
                        .first()
                        .extracting("name")
                        .isEqualTo("oldest");
                assertThat(endpoint.locks("a/7"))
                        .extractingByKey(part)
                        .extracting("count")
                        .isEqualTo(1);
            }
        }
    }

    @Test
    void aTokenSelectsOneOfThePermitsOfAName() throws InterruptedException {
        Lease hung = manager.lock("a,b").withPermits(3).acquire(WAIT);
        Lease healthy = manager.lock("a,b").withPermits(3).acquire(WAIT);

        int permit = Math.max(hung.permit(), healthy.permit());
        assertThat(endpoint.locks("a,b#permit-" + permit))
                .extractingByKey("leases")
                .extracting("count")
                .isEqualTo(1);
        assertThatThrownBy(() -> endpoint.release("a,b", "")).isInstanceOf(InvalidEndpointRequestException.class);
        assertThat(endpoint.release("a,b", Long.toString(hung.fencingToken().orElseThrow())))
                .extractingByKey("released", LIST)
                .hasSize(1);
        assertThat(endpoint.release(List.of("free", "a,b"), null))
                .extractingByKey("released", LIST)
                .extracting("token")
                .containsExactly(healthy.fencingToken().orElseThrow());
        assertThatThrownBy(() -> endpoint.release(" ", null)).isInstanceOf(InvalidEndpointRequestException.class);
    }

    @Test
    void aStoreThatIsDownLeavesTheRestOfTheAnswerWithoutItsPassword() {
        try (LockManager down = LockManager.open("redis://:secret@127.0.0.1:1")) {
            assertThat(new LocksEndpoint(down, Duration.ofMillis(200))
                            .locks(null)
                            .toString())
                    .contains("leases={count=0", "store={error=")
                    .doesNotContain("secret");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.containers;

import io.polylock.tck.FaultInjector;
import io.polylock.tck.UrlTck;
import org.junit.jupiter.api.Tag;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;

@Testcontainers
@Tag("containers")
class RedisContainerTckIT extends UrlTck {

    @Container
    static final GenericContainer<?> STORE = new GenericContainer<>("redis:7-alpine").withExposedPorts(6379);

    @Override
    protected String storeUrl() {
        return "redis://" + STORE.getHost() + ":" + STORE.getFirstMappedPort();
    }

    @Override
    protected FaultInjector faults() {
        return new Pauses(STORE.getContainerId());
    }

    record Pauses(String container) implements FaultInjector {
        @Override
        public void pause() {
            STORE.getDockerClient().pauseContainerCmd(container).exec();
        }

        @Override
        public void resume() {
            STORE.getDockerClient().unpauseContainerCmd(container).exec();
        }

        @Override
        public void heal() {
            if (STORE.getCurrentContainerInfo().getState().getPaused()) {
                resume();
            }
        }
    }
}

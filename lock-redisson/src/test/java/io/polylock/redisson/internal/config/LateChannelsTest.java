// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.redisson.client.DefaultNettyHook;

class LateChannelsTest {

    @Test
    void onlyAChannelThatOpensAfterTheCloseIsClosed() {
        AtomicBoolean closed = new AtomicBoolean();
        var hook = new OwnedRedissonClient.LateChannels(new DefaultNettyHook(), closed);
        EmbeddedChannel early = new EmbeddedChannel();
        EmbeddedChannel late = new EmbeddedChannel();

        hook.afterChannelInitialization(early);
        closed.set(true);
        hook.afterChannelInitialization(late);

        assertThat(early.isOpen()).isTrue();
        assertThat(late.isOpen()).isFalse();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;
import org.redisson.client.NettyHook;
import org.redisson.client.RedisConnection;

/**
 * Detects a server that expects TLS while the client does not use it, the other way round, or a client certificate. Such a server closes the
 * connection before its first answer, or does not answer the TLS handshake. Redisson alone would wait until the timeout for
 * the connection ends, and report no reason. Thread-safe.
 */
final class HandshakeMonitor implements NettyHook {

    @Override
    public void afterBoostrapInitialization(Bootstrap bootstrap) {}

    @Override
    public void afterChannelInitialization(Channel channel) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls == null) {
            channel.pipeline()
                    .addFirst(
                            new FirstAnswerMonitor(
                                    "if it speaks TLS, the URL must begin with redissons:// (in a file of Redisson: rediss://)"));
        } else {
            tls.setHandshakeTimeoutMillis(Math.max(1, channel.config().getConnectTimeoutMillis() / 4L * 3));
            channel.pipeline()
                    .addAfter(
                            channel.pipeline().context(tls).name(),
                            "first-answer",
                            new FirstAnswerMonitor("it may require a valid client certificate"));
        }
    }

    /** Fails the connection attempt if the server closes the connection before its first answer. */
    private static final class FirstAnswerMonitor extends ChannelInboundHandlerAdapter {

        private final String hint;

        FirstAnswerMonitor(String hint) {
            this.hint = hint;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            context.pipeline().remove(this);
            context.fireChannelRead(message);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            RedisConnection connection = RedisConnection.getFrom(context.channel());
            CompletableFuture<RedisConnection> connected = connection.getConnectionPromise();
            if (!connected.isDone()) { // done without an answer if the client sends neither AUTH nor PING
                var _ = connection.closeAsync();
                connected.completeExceptionally(
                        new SSLException("it closed the connection without an answer; " + hint));
            }
            context.fireChannelInactive();
        }
    }
}

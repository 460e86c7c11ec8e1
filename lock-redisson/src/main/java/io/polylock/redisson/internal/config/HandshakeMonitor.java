// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;
import org.redisson.client.NettyHook;
import org.redisson.client.RedisConnection;
import org.redisson.client.RedisRetryException;
import org.redisson.client.protocol.CommandData;

/**
 * Ends an attempt to connect at once if the server cannot serve it, and reports the reason. Redisson alone would wait. Thread-safe.
 *
 * <ul>
 *   <li>Only one side uses TLS, or the server expects a client certificate. The server then closes the connection before its first
 *       answer, or does not answer the TLS handshake.
 *   <li>The server refuses the login for now, such as a replica that loads its data.
 * </ul>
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
        channel.pipeline().addLast(new LoginMonitor());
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
            failAttempt(
                    RedisConnection.getFrom(context.channel()),
                    new SSLException("it closed the connection without an answer; " + hint));
            context.fireChannelInactive();
        }
    }

    /**
     * Fails the connection attempt if the server answers a command of the login with a temporary error, such as LOADING. Redisson 4.9
     * would repeat the login until the error ends, and a new client of a cluster would not use its masters until then.
     */
    private static final class LoginMonitor extends ChannelOutboundHandlerAdapter {

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise written) {
            RedisConnection connection = RedisConnection.getFrom(context.channel());
            if (connection.getConnectionPromise().isDone()) {
                context.pipeline().remove(this);
            } else if (message instanceof CommandData<?, ?> command) {
                var _ = command.getPromise().whenComplete((_, failure) -> {
                    if (failure instanceof RedisRetryException) {
                        failAttempt(connection, failure);
                    }
                });
            }
            var _ = context.write(message, written);
        }
    }

    /** Does nothing if the attempt has ended. It ends without an answer if the client sends neither AUTH nor PING. */
    private static void failAttempt(RedisConnection connection, Throwable reason) {
        CompletableFuture<RedisConnection> connected = connection.getConnectionPromise();
        if (!connected.isDone()) {
            var _ = connection.closeAsync();
            connected.completeExceptionally(reason);
        }
    }
}

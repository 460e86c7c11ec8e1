// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.Deadline;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/**
 * A connection from the pool of the application's client. The application may have left it in another database, in a transaction,
 * subscribed to channels, or with unread replies. Therefore a SELECT and a PING with a random text are sent before the first
 * request, in the same packet. If the text comes back as the second reply, the next reply belongs to the request. For one thread
 * at a time.
 */
final class SharedRedisConnection implements RedisConnection {

    private final Connection connection;
    private final int soTimeout;
    private final Optional<String> database;
    private final String serverName;
    private final byte[] pingText =
            Long.toHexString(ThreadLocalRandom.current().nextLong()).getBytes(UTF_8);
    private Deadline deadline;
    private State state = State.UNUSED;

    private enum State {
        /** Nothing was sent yet. */
        UNUSED,
        /** SELECT and PING were sent, but the text of the PING did not come back yet, or not at its place. */
        UNVERIFIED,
        /** The connection is in the client's original database, and has no unread reply of the application. */
        VERIFIED
    }

    /**
     * Wraps a connection without sending anything.
     *
     * @param database the original database of the client's connections, or empty if it is unknown; then no SELECT is sent
     * @param serverName the address of the server, for messages
     */
    SharedRedisConnection(Connection connection, Optional<String> database, String serverName, Deadline deadline) {
        this.connection = connection;
        this.soTimeout = connection.getSoTimeout();
        this.database = database;
        this.serverName = serverName;
        this.deadline = deadline;
    }

    @Override
    public Connection connection() {
        return connection;
    }

    @Override
    public void send(CommandArguments command) {
        if (state == State.UNUSED) {
            sendSelectAndPing();
        }
        connection.sendCommand(command);
    }

    @Override
    public Object receive() {
        if (state == State.UNVERIFIED) {
            verify();
        }
        return read();
    }

    @Override
    public void setDeadline(Deadline newDeadline) {
        deadline = newDeadline;
    }

    /** Java waits for the server when it closes a socket with TLS, for as long as the timeout of the socket. */
    @Override
    public void abort() {
        BestEffort.quietly(() -> connection.setSoTimeout(1)); // fails if the socket is closed already
        BestEffort.quietly(connection::forceDisconnect);
    }

    /** Restores the timeout that the application had set. Returns whether the connection may return to the pool. */
    boolean restore() {
        try {
            connection.setSoTimeout(soTimeout);
            return state != State.UNVERIFIED;
        } catch (JedisException closed) {
            return false;
        }
    }

    /** Sends SELECT and PING in a round trip of their own. Returns false if the connection is not fit for a request. */
    boolean verifyInAdvance() {
        sendSelectAndPing();
        return isPingText(readSelectAndPing());
    }

    private void sendSelectAndPing() {
        state = State.UNVERIFIED;
        database.ifPresent(number -> connection.sendCommand(new CommandArguments(Command.SELECT).addObjects(number)));
        connection.sendCommand(new CommandArguments(Command.PING).addObjects(pingText));
    }

    /** Returns the second reply. The connection is verified if that is the text of the PING. */
    private Object readSelectAndPing() {
        Object selected = database.isPresent() ? readReplyOrError() : ReplyValues.NOTHING;
        Object ping = readReplyOrError();
        if (isPingText(ping)) {
            requireSelected(selected);
            state = State.VERIFIED;
        }
        return ping;
    }

    private void verify() {
        Object ping = readSelectAndPing();
        if (state == State.VERIFIED) {
            return;
        }
        if (ping instanceof List<?> pong && pong.size() == 2 && isPingText(ReplyValues.orNothing(pong.get(1)))) {
            throw returnedByApplication(Outcome.NOT_APPLIED, "while it was subscribed to channels");
        }
        // a server that is loading or busy rejects PING and the request; the error of the request tells the outcome
        if (ping instanceof JedisDataException && readReplyOrError() instanceof JedisDataException error) {
            throw RedisErrors.refused(serverName, error);
        }
        throw returnedByApplication(Outcome.UNKNOWN, "in a transaction (MULTI), or with unread replies");
    }

    private Object readReplyOrError() {
        try {
            return read();
        } catch (JedisDataException error) {
            return error;
        }
    }

    private Object read() {
        connection.setSoTimeout(Math.max(1, deadline.remainingMillis()));
        return ReplyValues.orNothing(connection.getOne());
    }

    private boolean isPingText(Object reply) {
        return reply instanceof byte[] bytes && Arrays.equals(bytes, pingText);
    }

    /** Ignores a missing permission for SELECT, because the application cannot have sent one either then. */
    private void requireSelected(Object reply) {
        if (reply instanceof JedisDataException error
                && !String.valueOf(error.getMessage()).startsWith("NOPERM")
                && !RedisErrors.isUnknownCommand(error)) {
            throw new LockBackendException(
                    Outcome.UNKNOWN,
                    serverName + " did not select database " + database.orElse("") + ": " + error.getMessage(),
                    error);
        }
    }

    private LockBackendException returnedByApplication(Outcome outcome, String state) {
        return new LockBackendException(
                outcome, "the application returned a connection to " + serverName + " to its pool " + state);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;

/** A socket with a deadline for all reads together, because the timeout of a socket limits each single read. */
final class DeadlineSocket extends Socket {

    private volatile Deadline deadline;

    private DeadlineSocket(Deadline deadline) {
        this.deadline = deadline;
    }

    /** Connects to the first address of a host that accepts the connection in time. */
    static DeadlineSocket connect(Host host, Deadline deadline) throws IOException {
        InetAddress[] addresses = InetAddress.getAllByName(host.name());
        IOException failure = new IOException("the host has no address");
        for (int i = 0; i < addresses.length; i++) {
            DeadlineSocket socket = new DeadlineSocket(deadline);
            try {
                socket.setTcpNoDelay(true);
                socket.setKeepAlive(true);
                socket.connect(
                        new InetSocketAddress(addresses[i], host.port().orElseThrow()),
                        requirePositive(deadline.remainingMillis() / (addresses.length - i)));
                return socket;
            } catch (IOException e) {
                socket.close();
                failure = e;
            }
        }
        throw failure;
    }

    void setDeadline(Deadline newDeadline) {
        deadline = newDeadline;
    }

    /** Returns whether data or the end of the stream arrives within 1 ms. The data is lost, so the socket must be closed then. */
    boolean isReadable() throws IOException {
        try {
            setSoTimeout(1);
            var _ = super.getInputStream().read();
            return true;
        } catch (SocketTimeoutException noData) {
            return false;
        }
    }

    @Override
    public InputStream getInputStream() throws IOException {
        return new FilterInputStream(super.getInputStream()) {

            @Override
            public int read() throws IOException {

                setSoTimeout(requirePositive(deadline.remainingMillis()));
                return in.read();
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {

                // data that has arrived is read after the deadline too, because this thread may have been late
                // and not the server
                setSoTimeout(
                        deadline.hasPassed() && in.available() > 0 ? 1 : requirePositive(deadline.remainingMillis()));
                return in.read(target, offset, length);
            }
        };
    }

    private static int requirePositive(int millis) throws SocketTimeoutException {
        if (millis <= 0) {
            throw new SocketTimeoutException("the deadline has passed");
        }
        return millis;
    }
}

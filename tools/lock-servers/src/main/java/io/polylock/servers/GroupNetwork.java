// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.tck.FaultProxy;
import io.polylock.tck.RequestReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * The proxies through which the members of a {@link ReplicationGroup} reach each other. Each member logs in with a user of its own,
 * by which a proxy knows where a connection comes from. Not thread-safe.
 */
final class GroupNetwork implements AutoCloseable {

    private static final int CHUNK = 8_192;

    private final List<FaultProxy> proxies = new ArrayList<>();
    private final Set<String> cutOffUsers = ConcurrentHashMap.newKeySet();

    /** The user with which a member logs in to the others. */
    static String user(int node) {
        return "group_member_" + node;
    }

    /** Opens the proxy for the next member. */
    void add(MySqlServer server) {
        String target = user(proxies.size());
        try {
            proxies.add(FaultProxy.on(
                    new ServerSocket(), () -> LocalPort.address(server.port()), () -> new Connection(target)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The address at which the others reach a member. */
    String address(int node) {
        return address(proxies.get(node));
    }

    /** The addresses of all members, separated by commas. */
    String addresses() {
        return proxies.stream().map(GroupNetwork::address).collect(Collectors.joining(","));
    }

    private static String address(FaultProxy proxy) {
        return LocalPort.HOST + ":" + proxy.port();
    }

    /** Drops all that a member sends and all that is sent to it, without closing a connection. */
    void cutOff(int node) {
        cutOffUsers.add(user(node));
    }

    @Override
    public void close() {
        proxies.forEach(FaultProxy::close);
    }

    private final class Connection implements RequestReader {

        private final String target;
        private String login = "";

        Connection(String target) {
            this.target = target;
        }

        @Override
        public Kind read(InputStream in, OutputStream copy) throws IOException {
            byte[] chunk = new byte[CHUNK];
            int length = in.read(chunk);
            if (length < 0) {
                return Kind.END;
            }
            if (login.isEmpty()) {
                login = new String(chunk, 0, length, StandardCharsets.ISO_8859_1);
            }
            if (cutOffUsers.stream().noneMatch(user -> user.equals(target) || login.contains(user))) {
                copy.write(chunk, 0, length);
            }
            return Kind.UPKEEP;
        }
    }
}

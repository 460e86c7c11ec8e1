// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.polylock.tck.RequestReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Reads the requests of a Redis client.
 *
 * @param commands gets the name of each command, in upper case
 */
record RedisRequestReader(Consumer<String> commands) implements RequestReader {

    /** Commands that open a connection, keep it alive, or subscribe to channels. */
    private static final Set<String> UPKEEP = Set.of(
            "ASKING",
            "AUTH",
            "CLIENT",
            "CLUSTER",
            "COMMAND",
            "CONFIG",
            "ECHO",
            "HELLO",
            "INFO",
            "PING",
            "PSUBSCRIBE",
            "PUNSUBSCRIBE",
            "QUIT",
            "READONLY",
            "ROLE",
            "SELECT",
            "SSUBSCRIBE",
            "SUBSCRIBE",
            "SUNSUBSCRIBE",
            "UNSUBSCRIBE");

    /** The first keys of the scripts by which a quorum checks its nodes, and a holder its master, in the background. */
    private static final Pattern NODE_CHECK =
            Pattern.compile("polylock\u0001(node.*|settings:.*)|polylock\u0003\\{\\w+}|.*polylock probe");

    private static final int FIRST_KEY = 3;

    @Override
    public Kind read(InputStream in, OutputStream copy) throws IOException {
        String command = "";
        String key = "";
        try {
            int parts = number('*', in, copy);
            for (int i = 0; i < parts; i++) {
                int length = number('$', in, copy);
                byte[] part = in.readNBytes(length + 2);
                if (part.length < length + 2) {
                    return Kind.END;
                }
                copy.write(part);
                if (i == 0) {
                    command = new String(part, 0, length, US_ASCII).toUpperCase(Locale.ROOT);
                } else if (i == FIRST_KEY) {
                    key = new String(part, 0, length, US_ASCII);
                }
            }
        } catch (EOFException ended) {
            return Kind.END;
        }
        commands.accept(command);
        return UPKEEP.contains(command) || NODE_CHECK.matcher(key).matches() ? Kind.UPKEEP : Kind.WORK;
    }

    private static int number(char mark, InputStream in, OutputStream copy) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0) {
                throw new EOFException();
            }
            copy.write(next);
            line.append((char) next);
        }
        copy.write('\n');
        if (line.charAt(0) != mark) {
            throw new IOException("not a request: " + line);
        }
        return Integer.parseInt(line.substring(1).strip());
    }
}

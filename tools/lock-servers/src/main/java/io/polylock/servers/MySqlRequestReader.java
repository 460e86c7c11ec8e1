// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.tck.RequestReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the packets of a client of MariaDB or MySQL that uses neither TLS nor compression.
 *
 * <p>INSERT and UPDATE are work, however the driver writes the name of the lock. SELECT is not, because a backend polls
 * with it for release signals. Every execution of a statement that the server has prepared is work, because only the
 * answers of the server tell which statement it is.
 */
final class MySqlRequestReader implements RequestReader {

    private static final int HEADER = 4;
    private static final int QUERY = 0x03;
    private static final int EXECUTE = 0x17;
    private static final int BULK_EXECUTE = 0xFA;

    private static final String PREPARED = "EXECUTE";
    private static final Set<String> WORK = Set.of("INSERT", "UPDATE", PREPARED);

    /** Skips the counts of query attributes that Connector/J sends, comments, and the options of one statement. */
    private static final Pattern FIRST_WORD = Pattern.compile(
            "(?:[\\x00-\\x20(]|/\\*.*?\\*/|SET STATEMENT .*? FOR )*+(\\w+)", Pattern.DOTALL | Pattern.CASE_INSENSITIVE);

    private final Consumer<String> commands;

    /**
     * Creates a reader for one connection.
     *
     * @param commands gets the first word of each statement; empty for a packet without a statement
     */
    MySqlRequestReader(Consumer<String> commands) {
        this.commands = commands;
    }

    @Override
    public Kind read(InputStream in, OutputStream copy) throws IOException {
        byte[] header = in.readNBytes(HEADER);
        if (header.length < HEADER) {
            return Kind.END;
        }
        int length = (header[0] & 0xFF) | (header[1] & 0xFF) << 8 | (header[2] & 0xFF) << 16;
        byte[] payload = in.readNBytes(length);
        if (payload.length < length) {
            return Kind.END;
        }
        copy.write(header);
        copy.write(payload);
        // a command has the sequence number 0, and the packets of a login have higher ones
        String command = header[3] == 0 && length > 0 ? command(payload) : "";
        commands.accept(command);
        return WORK.contains(command) ? Kind.WORK : Kind.UPKEEP;
    }

    private static String command(byte[] payload) {
        return switch (payload[0] & 0xFF) {
            case QUERY -> firstWord(new String(payload, 1, payload.length - 1, StandardCharsets.ISO_8859_1));
            case EXECUTE, BULK_EXECUTE -> PREPARED;
            default -> "";
        };
    }

    private static String firstWord(String statement) {
        Matcher word = FIRST_WORD.matcher(statement);
        return word.lookingAt() ? word.group(1).toUpperCase(Locale.ROOT) : "";
    }
}

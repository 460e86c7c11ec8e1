// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A reader for any protocol. It treats bytes as a request that concerns a lock if they complete the name of a lock of the tests, which
 * is {@code tck/} and a UUID. The slash may be escaped, as in a URL or in JSON, and characters may have two bytes. The name
 * may also be written in hexadecimal digits, as an SQL driver writes bytes.
 */
final class LockNameReader implements RequestReader {

    private static final String AS_TEXT = "tck.{1,3}[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";
    private static final String AS_HEXADECIMAL = "(?i:74636b2f(3[0-9]|6[1-6]|2d){36})";
    private static final Pattern NAME = Pattern.compile(AS_TEXT + "|" + AS_HEXADECIMAL, Pattern.DOTALL);
    private static final int LONGEST_NAME = 2 * ("tck/".length() + 36);
    private static final int CHUNK = 8_192;

    private final byte[] chunk = new byte[CHUNK];

    /** The end of the bytes so far, which may be the beginning of a name. */
    private String previousEnd = "";

    @Override
    public Kind read(InputStream in, OutputStream copy) throws IOException {
        int length = in.read(chunk);
        if (length < 0) {
            return Kind.END;
        }
        copy.write(chunk, 0, length);
        String text = previousEnd + new String(chunk, 0, length, ISO_8859_1).replace("\0", "");
        int afterNames = 0;
        for (Matcher names = NAME.matcher(text); names.find(); ) {
            afterNames = names.end();
        }
        previousEnd = text.substring(Math.max(afterNames, text.length() - LONGEST_NAME + 1));
        return afterNames > 0 ? Kind.WORK : Kind.UPKEEP;
    }
}

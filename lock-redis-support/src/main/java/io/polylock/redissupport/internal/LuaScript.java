// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A Lua script.
 *
 * @param digest the SHA-1 of the text, by which a server finds the script in its cache
 */
public record LuaScript(String text, String digest) {

    private static final Map<String, LuaScript> BY_DIGEST = new ConcurrentHashMap<>();
    private static final Pattern COMMAND = Pattern.compile("redis\\.p?call\\('([a-z]+)'");

    public static LuaScript of(String... parts) {
        String text = String.join("\n", parts);
        try {
            byte[] digest = MessageDigest.getInstance("SHA-1").digest(text.getBytes(UTF_8));
            LuaScript script = new LuaScript(text, HexFormat.of().formatHex(digest));
            BY_DIGEST.put(script.digest, script);
            return script;
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-1", e);
        }
    }

    /** Returns a complete block: its first line, such as {@code if x then}, the indented parts, and {@code end}. */
    public static String block(String opening, String... parts) {
        return opening + "\n" + String.join("\n", parts).indent(2).replace("\n  \n", "\n\n") + "end\n";
    }

    /**
     * The command in a line of a script. Servers report errors by the line.
     *
     * @param digest the digest of the script
     * @param line from 1
     * @return the command; empty if the script is unknown, or the line has no command
     */
    static Optional<String> commandAt(String digest, int line) {
        return Optional.ofNullable(BY_DIGEST.get(digest))
                .flatMap(script ->
                        script.text.lines().skip(Math.max(0, line - 1)).findFirst())
                .map(COMMAND::matcher)
                .filter(Matcher::find)
                .map(found -> found.group(1));
    }
}

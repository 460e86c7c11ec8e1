// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.redisson.config.Config;
import org.redisson.config.ConfigSupport;

/**
 * Reads a configuration file of Redisson. A message about a mistake has the line and the reason, but no text of the file,
 * because the file may contain passwords. The parser's own messages quote the file.
 */
final class RedissonConfigFile {

    /**
     * The setting of a codec that is on one line: no indented line follows it, apart from comments. It is removed, because
     * locks need no codec, and a file may name one that Redisson has dropped or that needs further libraries.
     */
    private static final Pattern CODEC =
            Pattern.compile("(?m)^codec:.*$(?!(?:\\R[ \\t]*(?:#.*)?$)*+\\R[ \\t]+[^\\s#])");

    /** A character in UTF-8 that was decoded as ISO-8859-1. */
    private static final Pattern MISREAD_UTF_8 = Pattern.compile("[\\u00c2-\\u00f4][\\u0080-\\u00bf]");

    private static final Pattern LINE = Pattern.compile("in '[^'\\n]*', line ([0-9]{1,6}), column [0-9]+:");
    private static final Pattern SETTING = Pattern.compile("^\\s*([a-zA-Z]+)\\s*:.*");
    private static final Pattern NON_BREAKING_SPACE = Pattern.compile("^(?:\\s*|.*:)[\\u00a0\\u2007\\u202f\\u3000].*");

    /** The settings that Redisson 4 has renamed, and their new names. */
    private static final Map<String, String> RENAMED = Map.of(
            "retryInterval", "retryDelay",
            "redissonReferenceEnabled", "referenceEnabled",
            "useLinuxNativeEpoll", "transportMode",
            "failedSlaveReconnectionInterval", "failedSlaveNodeDetector",
            "failedSlaveCheckInterval", "failedSlaveNodeDetector",
            "pingTimeout", "pingConnectionInterval",
            "reconnectionTimeout", "reconnectionDelay",
            "dnsMonitoring", "dnsMonitoringInterval");

    private RedissonConfigFile() {}

    /**
     * Reads a file in UTF-8, UTF-16 or ISO-8859-1.
     *
     * @throws IllegalArgumentException if Redisson cannot read the file; the message has the line and the reason
     */
    static Config read(File file) {
        String text;
        try {
            text = decoded(Files.readAllBytes(file.toPath()));
        } catch (CharacterCodingException _) {
            throw unreadable(file, "it is neither UTF-8 nor UTF-16");
        } catch (IOException e) {
            throw unreadable(file, "the file cannot be opened (" + e.getClass().getSimpleName() + ")");
        }
        // Redisson 4.9 skips an unknown setting, such as a misspelled database, except in its parser that ignores case.
        ConfigSupport parser = new ConfigSupport(/* useCaseInsensitive= */ true);
        Optional<Config> read;
        try {
            read = Optional.ofNullable(parser.fromYAML(CODEC.matcher(text).replaceAll("#"), Config.class));
        } catch (RuntimeException | LinkageError e) { // a class that the file names may need a missing library
            throw unreadable(file, reason(text.lines().toList(), String.valueOf(e.getMessage()), e));
        }
        Config config = read.orElseThrow(() -> unreadable(file, "the file is empty"));
        if (!ServerAddresses.areReadable(config)) {
            throw unreadable(
                    file,
                    "an address is not redis://host:port; '/', '?', '#' and '%' in its password must be percent-encoded");
        }
        return config;
    }

    private static IllegalArgumentException unreadable(File file, String why) {
        return new IllegalArgumentException(
                "Redisson cannot read its configuration at " + file.getAbsolutePath() + ": " + why);
    }

    private static String decoded(byte[] bytes) throws CharacterCodingException {
        Charset charset = StandardCharsets.UTF_8;
        if (bytes.length > 1 && (bytes[0] == (byte) 0xfe || bytes[0] == (byte) 0xff)) {
            charset = StandardCharsets.UTF_16; // its byte order mark tells the order
        } else if (bytes.length > 1 && (bytes[0] == 0 || bytes[1] == 0)) {
            charset = bytes[0] == 0 ? StandardCharsets.UTF_16BE : StandardCharsets.UTF_16LE;
        }
        try {
            String text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
            return text.startsWith("\ufeff") ? text.substring(1) : text;
        } catch (CharacterCodingException e) {
            String latin1 = new String(bytes, StandardCharsets.ISO_8859_1);
            if (MISREAD_UTF_8.matcher(latin1).find()) {
                throw e;
            }
            return latin1;
        }
    }

    private static String reason(List<String> lines, String message, Throwable failure) {
        List<Integer> quotedLines = LINE.matcher(message)
                .results()
                .map(mark -> Integer.valueOf(mark.group(1)))
                .toList();
        for (int line : quotedLines) {
            if (NON_BREAKING_SPACE.matcher(text(lines, line)).matches()) {
                return "line " + line + " has a non-breaking space where YAML wants a blank";
            }
        }
        int line = quotedLines.stream().reduce(0, Math::max);
        String where = line == 0 ? "it " : "line " + line + " ";
        if (message.contains("(TAB)")) {
            return where + "is indented with a tab, which YAML does not allow";
        }
        if (message.contains("\"property\" is null") || message.contains("Unable to find property")) {
            return where + "has a setting that this version of Redisson does not know" + successor(text(lines, line));
        }
        if (failure instanceof LinkageError || message.contains("Class not found")) {
            return where + "names a class that is not on the class path";
        }
        return where + (message.contains("For input string") ? "has a text in place of a number" : "is not valid YAML");
    }

    /** The text of a line; empty after the last line, to which a message may refer. */
    private static String text(List<String> lines, int line) {
        return line > 0 && line <= lines.size() ? lines.get(line - 1) : "";
    }

    private static String successor(String line) {
        return Optional.of(SETTING.matcher(line))
                .filter(Matcher::matches)
                .map(setting -> RENAMED.get(setting.group(1)))
                .map(name -> "; its successor is " + name)
                .orElse("");
    }
}

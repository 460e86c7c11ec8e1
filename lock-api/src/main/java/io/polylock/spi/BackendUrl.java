// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.internal.ForeignUrlHints;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The URL of a store. It has one of these forms:
 *
 * <ul>
 *   <li>{@code scheme://user:password@host:port,host:port/path?option=value&option=value}
 *   <li>{@code scheme:path?option=value}
 *   <li>{@code scheme:///path}, the same as {@code scheme:/path}
 * </ul>
 *
 * <p>All parts are percent-decoded. {@link #toString()} and the messages of exceptions contain no passwords and no
 * values of options. Immutable.
 */
public final class BackendUrl {

    private static final Pattern SCHEME = Pattern.compile("([a-zA-Z][a-zA-Z0-9+.-]*):(.*)", Pattern.DOTALL);
    private static final Pattern HOST =
            Pattern.compile("(\\[[0-9a-fA-F:.]+(?:%25[0-9a-zA-Z._-]+)?]|[^:\\[\\]\\s@]+)(?::([0-9]{1,5}))?");
    private static final Pattern AFTER_HOSTS = Pattern.compile("//[^/?]*[/?].*@.*", Pattern.DOTALL);
    private static final Pattern OPTION_NAME = Pattern.compile("[a-zA-Z][a-zA-Z0-9_.-]{0,39}");
    private static final Pattern HARMLESS = Pattern.compile("[^:/@;,=&]*");

    /** The rest of a host or path from a character that may begin a setting, such as a password. */
    private static final Pattern SETTINGS = Pattern.compile("[;,=&].*", Pattern.DOTALL);

    private static final Pattern CONNECTION_STRING =
            Pattern.compile("//[^?@]*,\\s*password=.*", Pattern.DOTALL | Pattern.CASE_INSENSITIVE);

    private static final int LARGEST_PORT = 65_535;

    /**
     * A host in a URL.
     *
     * @param name the host name or address, without brackets
     * @param port the port; empty if the URL has none
     */
    public record Host(String name, OptionalInt port) {

        @Override
        public String toString() {
            String shown = name.indexOf(':') < 0 ? withoutSettings(name) : "[" + withoutSettings(name) + "]";
            return port.isPresent() ? shown + ":" + port.getAsInt() : shown;
        }
    }

    private final String scheme;
    private final String rest;
    private final Optional<String> user;
    private final Optional<String> password;
    private final List<Host> hosts;
    private final String path;
    private final Map<String, String> options;

    private BackendUrl(String scheme, String rest) {
        requireUrl(scheme, rest);
        requireEncodedAfterHosts(scheme, rest);
        this.scheme = scheme;
        this.rest = rest;
        // In a list of URLs, the options belong to its parts.
        int question = scheme.startsWith("redlock") && !rest.startsWith("//") ? -1 : rest.indexOf('?');
        String beforeOptions = question < 0 ? rest : rest.substring(0, question);
        this.options = question < 0 ? Map.of() : options(scheme, rest.substring(question + 1));
        if (beforeOptions.startsWith("//") && !beforeOptions.startsWith("///")) {
            String hierarchy = beforeOptions.substring(2);
            int slash = hierarchy.indexOf('/');
            String authority = slash < 0 ? hierarchy : hierarchy.substring(0, slash);
            int at = authority.lastIndexOf('@');
            String[] login = authority.substring(0, Math.max(0, at)).split(":", 2);
            this.user = Optional.of(decoded(login[0])).filter(name -> !name.isEmpty());
            this.password = login.length > 1 ? Optional.of(decoded(login[1])) : Optional.empty();
            this.hosts = hosts(scheme, authority.substring(at + 1));
            this.path = slash < 0 ? "" : decoded(hierarchy.substring(slash + 1));
        } else {
            this.user = Optional.empty();
            this.password = Optional.empty();
            this.hosts = List.of();
            this.path = decoded(beforeOptions.startsWith("///") ? beforeOptions.substring(2) : beforeOptions);
        }
    }

    /**
     * Parses a URL.
     *
     * @param text the URL
     * @throws IllegalArgumentException if the URL has no scheme, an invalid host or port, or the same option twice; the
     *     message does not contain the text, because it may contain a password
     */
    public static BackendUrl parse(String text) {
        // Some editors begin a file with a byte order mark.
        Matcher matcher = SCHEME.matcher(
                Objects.requireNonNull(text, "url").replaceFirst("^\\uFEFF", "").strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    "a lock URL must start with a scheme, such as redis://host:port or memory:name");
        }
        return new BackendUrl(matcher.group(1).toLowerCase(Locale.ROOT), matcher.group(2));
    }

    /** Returns the text before the first colon, in lower case. */
    public String scheme() {
        return scheme;
    }

    /**
     * Returns the text after the first colon without decoding. Must not be logged, because it may contain a password.
     */
    public String rest() {
        return rest;
    }

    /** Returns the user name. Empty if the URL has none. */
    public Optional<String> user() {
        return user;
    }

    /** Returns the password. Empty if the URL has none. */
    public Optional<String> password() {
        return password;
    }

    /** Returns the hosts. Empty if the URL has no {@code //} or begins with {@code scheme:///}. */
    public List<Host> hosts() {
        return hosts;
    }

    /**
     * Returns the text after the hosts and their slash, or after the scheme in a URL without hosts. May be an empty
     * string.
     */
    public String path() {
        return path;
    }

    /** Returns the options in the order of the URL. */
    public Map<String, String> options() {
        return options;
    }

    /**
     * Checks that the URL has no unknown options.
     *
     * @param known the names of all options of the backend
     * @throws IllegalArgumentException if there is another option; the message contains its name and the known names
     */
    public void requireOptions(Set<String> known) {
        boolean afterPassword = false;
        for (Map.Entry<String, String> option : options.entrySet()) {
            String name = option.getKey();
            if (!known.contains(name)) {
                // A password with an '&' seems to continue in the next option, and one with a '?' in an option without
                // a value.
                boolean harmless = !afterPassword
                        && !option.getValue().isEmpty()
                        && OPTION_NAME.matcher(name).matches();
                throw new IllegalArgumentException("unknown option '" + (harmless ? name : "…") + "' in a " + scheme
                        + " URL; known options: "
                        + (known.isEmpty() ? "none" : String.join(", ", new TreeSet<>(known)))
                        + ForeignUrlHints.ofOption(scheme, name)
                                .filter(hint -> harmless)
                                .map(hint -> "; " + hint)
                                .orElse(""));
            }
            afterPassword |= name.toLowerCase(Locale.ROOT).endsWith("password");
        }
    }

    /**
     * Refuses an '@' after the hosts, because a password with a '/' or '?' may precede it, and messages would show a
     * part of the password.
     */
    private static void requireEncodedAfterHosts(String scheme, String rest) {
        if (AFTER_HOSTS.matcher(rest).matches()) {
            throw new IllegalArgumentException(
                    "a " + scheme + " URL must not have an '@' after its hosts; '@', ':', '/'"
                            + " and '?' in a user name, password, path or option must be percent-encoded");
        }
    }

    /** Cuts the path off at its first special character, because it may be a URL of another kind with a password. */
    private String shownPath() {
        if (HARMLESS.matcher(path).matches()) {
            return path;
        }
        String first = path.split("[:/@;,=&]", 2)[0];
        boolean mayBePassword = path.indexOf('@') >= 0 && !path.startsWith(first + ":");
        return (mayBePassword ? "" : first) + "…";
    }

    private static String withoutSettings(String text) {
        return SETTINGS.matcher(text).replaceFirst("…");
    }

    /** Refuses text that was copied from another place together with its syntax. */
    private static void requireUrl(String scheme, String rest) {
        if (CONNECTION_STRING.matcher(rest).matches()) {
            throw new IllegalArgumentException(
                    "a " + scheme + " URL must not be a connection string with commas; write the password"
                            + " before the host, as in :password@host:port");
        }
        if (rest.contains("\n") || rest.contains("\r")) {
            throw new IllegalArgumentException(
                    "a " + scheme + " URL must not contain a line break; check whether the password ends with one");
        }
        if (rest.indexOf('?') >= 0 && rest.indexOf("&amp;", rest.indexOf('?')) >= 0) {
            throw new IllegalArgumentException("a " + scheme + " URL must separate its options by '&', not by '&amp;'");
        }
    }

    private static List<Host> hosts(String scheme, String text) {
        List<Host> hosts = new ArrayList<>();
        for (String part : text.split(",", -1)) {
            Matcher matcher = HOST.matcher(part);
            if (!matcher.matches()) {
                throw new IllegalArgumentException(
                        "a " + scheme + " URL must name its hosts as host:port, separated by commas, and"
                                + " '@', ':' and '/' in a user name or password must be percent-encoded");
            }
            String name = decoded(matcher.group(1));
            hosts.add(new Host(
                    name.startsWith("[") ? name.substring(1, name.length() - 1) : name, port(matcher.group(2))));
        }
        return List.copyOf(hosts);
    }

    private static OptionalInt port(String digits) {
        if (digits == null) {
            return OptionalInt.empty();
        }
        int port = Integer.parseInt(digits);
        if (port < 1 || port > LARGEST_PORT) {
            // The message does not contain the number, because it may be part of a password.
            throw new IllegalArgumentException("a port must be 1 to " + LARGEST_PORT);
        }
        return OptionalInt.of(port);
    }

    private static Map<String, String> options(String scheme, String query) {
        Map<String, String> options = new LinkedHashMap<>();
        for (String part : query.split("&", -1)) {
            if (part.isEmpty()) {
                continue;
            }
            int equals = part.indexOf('=');
            String name = decoded(equals < 0 ? part : part.substring(0, equals));
            boolean mayRepeat = scheme.startsWith("mongodb") && name.equalsIgnoreCase("readPreferenceTags");
            if (options.putIfAbsent(name, equals < 0 ? "" : decoded(part.substring(equals + 1))) != null
                    && !mayRepeat) {
                // The message does not contain the option, because it may be part of a password.
                throw new IllegalArgumentException("a " + scheme + " URL has the same option twice");
            }
        }
        return Collections.unmodifiableMap(options);
    }

    private static String decoded(String text) {
        try {
            return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException malformed) {
            throw new IllegalArgumentException("a lock URL has a '%' that is not followed by two hexadecimal digits");
        }
    }

    @Override
    public String toString() {
        StringBuilder shown = new StringBuilder(scheme).append(':');
        if (hosts.isEmpty()) {
            shown.append(shownPath());
        } else {
            shown.append("//");
            // A user name without a password may be a password that lacks its colon.
            user.ifPresent(
                    name -> shown.append(password.isPresent() ? name : "…").append('@'));
            shown.append(String.join(",", hosts.stream().map(Host::toString).toList()));
            if (!path.isEmpty()) {
                shown.append('/').append(withoutSettings(path));
            }
        }
        return options.isEmpty() ? shown.toString() : shown.append("?…").toString();
    }
}

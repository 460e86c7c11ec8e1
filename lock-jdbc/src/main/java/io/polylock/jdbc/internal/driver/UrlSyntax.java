// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.spi.Deadline;
import java.net.URL;
import java.net.URLDecoder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The URLs of one database. No message quotes a URL, because it may contain a password. Immutable.
 *
 * @param subprotocols what may follow {@code jdbc:}; messages show the first one
 * @param mayContainAt tells by its name whether an option may have an '@' in its value
 * @param loginTimeout the options of the driver that end an attempt to connect at a deadline
 */
public record UrlSyntax(
        List<String> subprotocols,
        Predicate<String> mayContainAt,
        Function<Deadline, Map<String, String>> loginTimeout) {

    /** The first form is that of MySQL's drivers, as in {@code address=(host=db)(port=3306)}. */
    private static final String HOST = "(?>(?:address=)?(?:\\([^()?@]*\\))+"
            + "|(?:\\[[0-9a-fA-F:.]+(?:%[0-9a-zA-Z._-]+)?]|[^\\[\\]:,/?@\\s]*)(?::[0-9]{0,5})?)";

    private static final String HOSTS = HOST + "(?:, ?" + HOST + ")*";

    private static final Pattern URL = Pattern.compile("jdbc:(?<subprotocol>[a-z]+):"
            + "(?://(?:(?<login>[^/?]*)@)?(?:(?<hosts>" + HOSTS + ")|\\[(?<list>" + HOSTS + ")])(?<database>/[^/?@]*)?"
            + "|(?<local>/?[^/?@:]*))"
            + "(?:\\?(?<options>.*))?");

    private static final Pattern OPTION = Pattern.compile("(?:[a-zA-Z][a-zA-Z0-9_.-]*(?:=.*)?)?");

    /** Whether a URL names this database. It may still be invalid. */
    public boolean isFor(String url) {
        return subprotocols.stream().anyMatch(subprotocol -> url.startsWith("jdbc:" + subprotocol + ":"));
    }

    /**
     * Parses a URL.
     *
     * @throws IllegalArgumentException if it is not a URL of this database; the message contains nothing of it
     */
    public DriverUrl parse(String text) {
        Matcher url = match(text).orElseThrow(this::invalid);
        String hostsAndDatabase = url.group("local") != null
                ? url.group("local")
                : "//" + Optional.ofNullable(url.group("hosts")).orElse(url.group("list"))
                        + Optional.ofNullable(url.group("database")).orElse("/");
        Optional<String[]> login = Optional.ofNullable(url.group("login")).map(both -> both.split(":", 2));
        return new DriverUrl(
                url.group("subprotocol"),
                hostsAndDatabase,
                options(url).filter(option -> !option.isEmpty()).toList(),
                login.map(parts -> decoded(parts[0])).filter(name -> !name.isEmpty()),
                login.filter(parts -> parts.length > 1).map(parts -> decoded(parts[1])));
    }

    /** The error for a URL that does not have this syntax. */
    public IllegalArgumentException invalid() {
        return new IllegalArgumentException(
                ("a jdbc URL must be jdbc:%1$s://host:port/database?user=name&password=secret or"
                                + " jdbc:%1$s://name:secret@host:port/database, and '@', ':', '/' and '?' in a name or password must be"
                                + " percent-encoded")
                        .formatted(subprotocols.getFirst()));
    }

    /** Whether the URL contains no password that the driver would write into its messages. */
    public boolean isSafe(String url) {
        return match(url).filter(read -> read.group("login") == null).isPresent();
    }

    private Optional<Matcher> match(String text) {
        return Optional.of(URL.matcher(text))
                .filter(url -> url.matches()
                        && subprotocols.contains(url.group("subprotocol"))
                        && options(url).allMatch(option -> isOption(option, url)));
    }

    private static Stream<String> options(Matcher url) {
        return Optional.ofNullable(url.group("options")).stream().flatMap(text -> Stream.of(text.split("&", -1)));
    }

    /**
     * False for the rest of a password that contains '?': it includes '@' and the host, and does not start with an option of the driver.
     * A colon precedes such a password.
     */
    private boolean isOption(String text, Matcher url) {
        String beforeOptions = url.group().substring(url.end("subprotocol") + 1, url.start("options"));
        return OPTION.matcher(text).matches()
                && (!text.contains("@") || !beforeOptions.contains(":") || mayContainAt.test(text.split("=", 2)[0]));
    }

    private String decoded(String text) {
        try {
            return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
        } catch (IllegalArgumentException malformed) {
            throw invalid();
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.engine.internal.support.SafeLog;
import io.polylock.redlock.RedlockOptions.Tokens;
import io.polylock.spi.BackendUrl;
import java.lang.System.Logger.Level;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The nodes and the options in the URL of a quorum. Immutable. */
record RedlockUrl(List<BackendUrl> nodes, RedlockOptions options) {

    /** The scheme of the nodes for each scheme of a quorum. */
    static final Map<String, String> SCHEMES = Map.of("redlock", "redis", "redlocks", "rediss");

    private static final Set<String> OPTIONS = Set.of("tokens", "nodeDeadline", "maxTtl", "maxSkew");

    private static final Pattern OPTION = Pattern.compile("([a-zA-Z]+)=([^:]*)");
    private static final Pattern MILLIS = Pattern.compile("[0-9]{1,15}");

    /** The options for replicas in the URL of a Redis node. */
    private static final Pattern REPLICAS = Pattern.compile("(?<=[?&])replicas(?:Within)?=[^&]*(?:&|$)");

    private static final Pattern REDIS =
            Pattern.compile("\\s*(?:redis|valkey)s?:.*", Pattern.DOTALL | Pattern.CASE_INSENSITIVE);

    /**
     * Parses a URL that has one of the schemes.
     *
     * @throws IllegalArgumentException if the URL is invalid; the message has the reason and no password
     */
    static RedlockUrl parse(BackendUrl url) {
        if (REPLICAS.matcher(url.rest()).find()) {
            SafeLog.log(
                    Level.WARNING,
                    "the nodes of a quorum do not wait for replicas: the options replicas and replicasWithin have no effect");
        }
        return url.hosts().isEmpty() ? parseList(url) : parseHosts(url);
    }

    /** Parses a list of hosts. They are Redis servers that share all other parts of the URL. */
    private static RedlockUrl parseHosts(BackendUrl url) {
        String login = url.user().map(RedlockUrl::encoded).orElse("")
                + url.password().map(password -> ":" + encoded(password)).orElse("");
        String path = url.path().isEmpty() ? "" : "/" + encoded(url.path());
        String query = url.options().entrySet().stream()
                .filter(each -> !OPTIONS.contains(each.getKey()))
                .map(each -> encoded(each.getKey()) + "=" + encoded(each.getValue()))
                .collect(Collectors.joining("&"));
        String beforeHost = SCHEMES.get(url.scheme()) + "://" + (login.isEmpty() ? "" : login + "@");
        String afterHost = path + (query.isEmpty() ? "" : "?" + query);
        List<BackendUrl> nodes = url.hosts().stream()
                .map(host -> node(beforeHost + host + afterHost))
                .toList();
        return new RedlockUrl(nodes, options(url.options()));
    }

    /** Parses the URLs of nodes and the options of the quorum, which are separated by semicolons. */
    private static RedlockUrl parseList(BackendUrl url) {
        List<BackendUrl> nodes = new ArrayList<>();
        Map<String, String> quorumOptions = new LinkedHashMap<>();
        for (String part : url.rest().split(";", -1)) {
            var option = OPTION.matcher(part);
            if (option.matches()) {
                if (!OPTIONS.contains(option.group(1))
                        || quorumOptions.putIfAbsent(option.group(1), option.group(2)) != null) {
                    throw new IllegalArgumentException(
                            "a part of a redlock URL must be the URL of a node, or one of the options "
                                    + OPTIONS.stream().sorted().collect(Collectors.joining(", ")) + ", each once");
                }
            } else if (part.isBlank()) {
                throw new IllegalArgumentException("a redlock URL must be redlock://host:port,host:port,host:port or"
                        + " redlock:<url>;<url>;<url>, and one of its parts is empty");
            } else {
                nodes.add(node(part));
            }
        }
        return new RedlockUrl(List.copyOf(nodes), options(quorumOptions));
    }

    /**
     * Parses the URL of a node and removes its options for replicas. A replica must not take the place of a node, so waiting
     * for it has no use; and a node without replicas would fail every renewal.
     */
    private static BackendUrl node(String text) {
        return BackendUrl.parse(
                REDIS.matcher(text).matches() ? REPLICAS.matcher(text).replaceAll("") : text);
    }

    private static RedlockOptions options(Map<String, String> ofUrl) {
        RedlockOptions options = RedlockOptions.DEFAULTS;
        for (Map.Entry<String, String> each : ofUrl.entrySet()) {
            options = switch (each.getKey()) {
                case "tokens" -> options.withTokens(tokens(each.getValue()));
                case "nodeDeadline" -> options.withNodeDeadline(millis(each));
                case "maxTtl" -> options.withMaxTtl(millis(each));
                case "maxSkew" -> options.withMaxSkew(millis(each));
                default -> options; // belongs to the nodes
            };
        }
        return options;
    }

    private static Tokens tokens(String value) {
        return switch (value) {
            case "fenced" -> Tokens.FENCED;
            case "unfenced" -> Tokens.UNFENCED;
            default -> throw new IllegalArgumentException("option 'tokens' must be fenced or unfenced");
        };
    }

    private static Duration millis(Map.Entry<String, String> option) {
        if (!MILLIS.matcher(option.getValue()).matches()) {
            throw new IllegalArgumentException("option '" + option.getKey() + "' must be a number of milliseconds");
        }
        return Duration.ofMillis(Long.parseLong(option.getValue()));
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }
}

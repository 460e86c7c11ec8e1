// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the specification document: its version, and the reason and position of each rule. Immutable. */
final class Specification {

    private static final Pattern ENTRY =
            Pattern.compile("^\\*\\*([A-Z]+-[0-9]+)\\*\\* .*\\R\\*(.*)\\*$", Pattern.MULTILINE);

    private static final Pattern VERSION =
            Pattern.compile("^This is version ([0-9]+) of the specification\\.$", Pattern.MULTILINE);

    private final String version;
    private final Map<String, String> intents = new LinkedHashMap<>();
    private final List<String> order;

    private Specification(String document) {
        Matcher stated = VERSION.matcher(document);
        if (!stated.find()) {
            throw new IllegalStateException("the specification does not state its version");
        }
        version = stated.group(1);
        Matcher entry = ENTRY.matcher(document);
        while (entry.find()) {
            intents.put(entry.group(1), entry.group(2));
        }
        order = new ArrayList<>(intents.keySet());
    }

    /** The document in this jar. */
    static Specification bundled() {
        try (InputStream in = Objects.requireNonNull(Specification.class.getResourceAsStream("spec.md"))) {
            return new Specification(new String(in.readAllBytes(), UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The version of the specification. */
    String version() {
        return version;
    }

    /** The reason for a rule. */
    Optional<String> intent(Rule rule) {
        return Optional.ofNullable(intents.get(rule.id()));
    }

    /** Sorts by the order of the document. Unknown rules come last. */
    Comparator<RuleResult> order() {
        return Comparator.comparingInt(result -> {
            int place = order.indexOf(result.rule().id());
            return place < 0 ? Integer.MAX_VALUE : place;
        });
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The ACL rules that docs/backends/redis.md lists. */
final class AclRules {

    private static final Path PAGE =
            Path.of(System.getProperty("polylock.root", "..")).resolve("docs/backends/redis.md");

    private static final String CHECKS = "restarts, failovers and eviction";

    private AclRules() {}

    /** The rules for locks and inspection. */
    static List<String> withoutSignals() {
        return Stream.of("locks", "inspection", CHECKS).flatMap(AclRules::row).toList();
    }

    /** The rules for locks, signals and inspection. */
    static List<String> all() {
        return Stream.of("locks", "signals", "inspection", CHECKS)
                .flatMap(AclRules::row)
                .toList();
    }

    /** The rules for locks, signals and inspection on a cluster. */
    static List<String> onACluster() {
        return Stream.of(
                        "locks",
                        "a cluster, in addition to locks",
                        "signals on a cluster, instead of signals",
                        "inspection on a cluster",
                        CHECKS)
                .flatMap(AclRules::row)
                .toList();
    }

    /** The rules in one row of the table. */
    static Stream<String> row(String label) {
        try {
            Matcher row = Pattern.compile("^\\| " + Pattern.quote(label) + " \\| `(.+)` \\|$", Pattern.MULTILINE)
                    .matcher(Files.readString(PAGE));
            if (!row.find()) {
                throw new IllegalStateException(PAGE + " has no row for " + label);
            }
            return Arrays.stream(row.group(1).replace("\\|", "|").split(" ", -1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options that state the limits of a store, as the methods of a test class do. */
final class Statements {

    static final Duration LONGEST_LAG = Duration.ofSeconds(30);

    @Option(
            names = "--expiry-lag",
            paramLabel = "DURATION",
            converter = Lag.class,
            description =
                    "The store may end a lock this much too late, such as 3s or 500ms; at most 30s. For a store that counts in"
                            + " whole seconds.")
    Duration expiryLag = Duration.ZERO;

    @Option(
            names = "--counter-tokens",
            description =
                    "The fencing tokens are a counter of the store, such as the revision of etcd, and follow no clock.")
    boolean counterTokens;

    @Option(
            names = "--single-host",
            description = "The store has no clock of its own and works on only one host, as local files do.")
    boolean singleHost;

    boolean areGiven() {
        return expiryLag.isPositive() || counterTokens || singleHost;
    }

    /** Reads seconds or milliseconds. A number without a unit means seconds. */
    static final class Lag implements ITypeConverter<Duration> {

        private static final Pattern FORM = Pattern.compile("([0-9]{1,6}(?:\\.[0-9]{1,3})?) ?(ms|s|)");

        @Override
        public Duration convert(String text) {
            Matcher parts = FORM.matcher(text.strip());
            if (parts.matches()) {
                BigDecimal millis = new BigDecimal(parts.group(1))
                        .movePointRight(parts.group(2).equals("ms") ? 0 : 3);
                if (millis.longValue() <= LONGEST_LAG.toMillis()) {
                    return Duration.ofMillis(millis.longValue());
                }
            }
            throw new TypeConversionException("it must be a time of at most 30s, such as 3s, 2.5s or 500ms");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import io.polylock.internal.DurationText;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * What a test harness states about a store that is less exact than the rules demand. No statement lets a lock end early.
 *
 * @param expiryLag how late the store may end a lock
 */
public record StoreLimits(Duration expiryLag, Set<Limit> others) {

    /** The key of the report entry for each guarantee that the backend lacks. */
    public static final String LACKS = "polylock.tck.lacks";

    /** Rules hold a lock of a minute while they wait for the end of another one. */
    private static final Duration LONGEST_LAG = Duration.ofSeconds(30);

    private static final ExtensionContext.Namespace NAMESPACE = ExtensionContext.Namespace.create(StoreLimits.class);

    /** A limit, and the guarantee that it takes away. */
    public enum Limit {
        COUNTER_TOKENS("larger fencing tokens after a loss of data: the tokens are a counter of the store"),
        RESTART_EXTENDS_TTLS("TTLs that continue through a restart: the lock of a dead holder may get a new TTL");

        private final String lacking;

        Limit(String lacking) {
            this.lacking = lacking;
        }
    }

    public StoreLimits {
        if (expiryLag.isNegative() || expiryLag.compareTo(LONGEST_LAG) > 0) {
            throw new IllegalArgumentException("expiryLag() must be 0 to " + DurationText.exact(LONGEST_LAG)
                    + " but is " + DurationText.exact(expiryLag));
        }
        others = Set.copyOf(others);
    }

    public boolean has(Limit limit) {
        return others.contains(limit);
    }

    Stream<String> lackingGuarantees() {
        String exact = "exact expiry: a lock may stay taken for " + DurationText.exact(expiryLag) + " after its TTL";
        return Stream.concat(
                Stream.of(exact).filter(_ -> expiryLag.isPositive()),
                others.stream().sorted().map(limit -> limit.lacking));
    }

    /** Keeps the limits for the summary of the run. Its first rule also publishes them. */
    public void recordFor(ExtensionContext rule) {
        var _ = FaultHistory.harnessOf(rule).getStore(NAMESPACE).computeIfAbsent(StoreLimits.class, _ -> {
            lackingGuarantees().forEach(guarantee -> rule.publishReportEntry(LACKS, guarantee));
            return this;
        });
    }

    static Stream<StoreLimits> recordedFor(ExtensionContext harness) {
        return Stream.ofNullable(harness.getStore(NAMESPACE).get(StoreLimits.class, StoreLimits.class));
    }
}

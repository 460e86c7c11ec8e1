// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.process;

import io.polylock.LossCause;
import io.polylock.tck.history.Hold;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * The state of a lease in a worker process, which sends it to the test as one line of text.
 *
 * @param hold the times and fencing tokens of the lease
 * @param remaining the result of {@link io.polylock.Lease#remaining()}; zero if the lease is not held
 * @param loss the cause that the loss action received; empty if it did not run
 */
public record LeaseReport(Hold hold, Duration remaining, Optional<LossCause> loss) {

    private static final String NONE = "-";
    private static final int PARTS = 7;

    String line() {
        return String.join(
                " ",
                Long.toString(hold.invokedNanos()),
                Long.toString(hold.returnedNanos()),
                Long.toString(hold.validUntilNanos()),
                hold.endedNanos().isPresent() ? Long.toString(hold.endedNanos().getAsLong()) : NONE,
                hold.tokens().isEmpty()
                        ? NONE
                        : hold.tokens().stream().map(String::valueOf).collect(Collectors.joining(",")),
                Long.toString(remaining.toNanos()),
                loss.map(LossCause::name).orElse(NONE));
    }

    static LeaseReport parse(int worker, String line) {
        String[] parts = line.split(" ", -1);
        if (parts.length != PARTS) {
            throw new IllegalArgumentException("not a report of a lease: " + line);
        }
        OptionalLong ended = parts[3].equals(NONE) ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(parts[3]));
        List<Long> tokens = parts[4].equals(NONE)
                ? List.of()
                : Arrays.stream(parts[4].split(",", -1)).map(Long::valueOf).toList();
        Hold hold = new Hold(
                worker, Long.parseLong(parts[0]), Long.parseLong(parts[1]), tokens, Long.parseLong(parts[2]), ended);
        Optional<LossCause> loss = parts[6].equals(NONE) ? Optional.empty() : Optional.of(LossCause.valueOf(parts[6]));
        return new LeaseReport(hold, Duration.ofNanos(Long.parseLong(parts[5])), loss);
    }
}

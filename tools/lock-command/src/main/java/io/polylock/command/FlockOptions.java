// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Explains why a call that is right for {@code flock} is refused. */
final class FlockOptions {

    /** The patterns match the start of the arguments. */
    private static final Map<String, String> REASONS = Map.of(
            "-[nsxev]*o[a-zA-Z]*|--close", "-o of flock is not needed: COMMAND inherits no descriptor of the lock",
            "-[nsxev]*F[a-zA-Z]*|--no-fork",
                    "-F of flock is not supported: polylock must keep running to renew the lock",
            "-[nsxev]*u [^ :@]+|--unlock", "-u needs a URL, and does not unlock as for flock: use 'polylock release'",
            "-[nsxev]*c|--command", "-c must follow NAME, as for flock",
            "[0-9]+$", "COMMAND is missing: unlike flock, polylock cannot tie a lock to a file descriptor");

    /** Supported options, with their values. */
    private static final String OTHERS =
            "run(?: (?:-[nsxev]*[wEt]|--(?:wait|timeout|ttl|conflict-exit-code|hold-at-least|permits|url)) \\S++"
                    + "| -u \\S*:\\S*| -[nsxev]+(?= )| -[wEt]\\S+| --(?:nb|nonblock\\S*|no-wait|shared|exclusive|verbose|\\S+=\\S*))*+ ";

    private FlockOptions() {}

    /** Returns the reason for arguments that were refused; empty if it has nothing to do with flock. */
    static Optional<String> reason(String... arguments) {
        String line = String.join(" ", arguments);
        return REASONS.entrySet().stream()
                .filter(each -> Pattern.compile(OTHERS + "(?:" + each.getKey() + ")(?: |$)")
                        .matcher(line)
                        .lookingAt())
                .map(Map.Entry::getValue)
                .findAny();
    }
}

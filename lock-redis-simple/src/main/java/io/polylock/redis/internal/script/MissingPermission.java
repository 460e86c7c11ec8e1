// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the ACL rule that a user lacks, from the error of the server. */
final class MissingPermission {

    private static final Pattern REFUSAL =
            Pattern.compile("^NOPERM |ACL failure in script|The user executing the script can't ");
    private static final Pattern COMMAND = Pattern.compile("run the '([^']{1,40})' command");

    /** Redis before 7.2 names only the script and the line that it refused. */
    private static final Pattern LINE =
            Pattern.compile("(?:script: |f_)([0-9a-f]{40}).*?@user_script: ?([0-9]{1,4})", Pattern.DOTALL);

    private static final Pattern CALL = Pattern.compile("redis\\.p?call\\('([a-z]+)'");
    private static final List<Script> SCRIPTS = List.of(
            LockScripts.ACQUIRE,
            LockScripts.RENEW,
            LockScripts.RELEASE,
            LockScripts.HAND_OVER,
            LockScripts.ADD_WAITER,
            LockScripts.PASS_ON,
            LockScripts.JOIN,
            LockScripts.CONFIRM,
            LockScripts.READ_INCARNATION,
            LockScripts.INSPECT,
            LockScripts.REVOKE,
            ScanScripts.SCAN,
            ScanScripts.SCAN_KEYS,
            LockScripts.COMPANIONS);

    private MissingPermission() {}

    /** The missing rule, or empty if the error has another reason. */
    static Optional<String> find(String error) {
        if (!REFUSAL.matcher(error).find()) {
            return Optional.empty();
        }
        Matcher command = COMMAND.matcher(error);
        if (command.find()) {
            return Optional.of("+" + command.group(1));
        }
        if (error.contains("channel")) {
            return Optional.of("&polylock:*");
        }
        if (error.contains(" key")) {
            return Optional.of("the keys of locks, which begin with their prefix, and ~polylock*");
        }
        Matcher line = LINE.matcher(error);
        return Optional.of(
                line.find()
                        ? commandIn(line(line.group(1), Integer.parseInt(line.group(2))))
                        : "@scripting, keys and their commands");
    }

    private static String line(String digest, int number) {
        return SCRIPTS.stream()
                .filter(script -> digest.equals(new String(script.digest(), UTF_8)))
                .flatMap(script -> new String(script.text(), UTF_8).lines().skip(number - 1L))
                .findFirst()
                .orElse("");
    }

    private static String commandIn(String line) {
        Matcher call = CALL.matcher(line);
        return call.find() ? "+" + call.group(1) : "+get +getex";
    }
}

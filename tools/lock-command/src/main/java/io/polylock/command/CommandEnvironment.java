// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.Lease;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The environment variables of a command that runs under a lock. */
final class CommandEnvironment {

    /** The variable that only the processes of this run have, with its value. */
    static final String MARK = "POLYLOCK_RUN=" + ProcessHandle.current().pid() + "-" + System.nanoTime();

    /** The start script keeps a variable under this prefix: "=" and its value, or nothing if it was not set. */
    static final String HIDDEN = "POLYLOCK_HIDDEN_";

    private static final Pattern OWN = Pattern.compile("POLYLOCK_(NAME|TOKEN|PERMIT|RUN)=");

    private CommandEnvironment() {}

    /** Returns the variables that the command gets in addition, as NAME=VALUE. */
    static List<String> of(Lease lease) {
        List<String> variables = new ArrayList<>(
                List.of(MARK, "POLYLOCK_NAME=" + lease.lockName(), "POLYLOCK_PERMIT=" + lease.permit()));
        lease.fencingToken().ifPresent(token -> variables.add("POLYLOCK_TOKEN=" + token));
        return variables;
    }

    /** Returns whether NAME=VALUE describes a lease. The command does not inherit those of an outer polylock. */
    static boolean describesLease(String variable) {
        return OWN.matcher(variable).lookingAt();
    }

    /** Turns the environment of this JVM into that of the command. */
    static void prepare(Map<String, String> environment, Lease lease) {
        List<String> variables = new ArrayList<>(of(lease));
        System.getenv().forEach((name, value) -> {
            if (name.startsWith(HIDDEN)) {
                String original = name.substring(HIDDEN.length());
                environment.remove(name);
                environment.remove(original);
                if (value.startsWith("=")) {
                    variables.add(original + value);
                }
            } else if (describesLease(name + "=")) {
                environment.remove(name);
            }
        });
        variables.stream().map(each -> each.split("=", 2)).forEach(parts -> environment.put(parts[0], parts[1]));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.LockBackendException.Outcome;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts the errors of Redis servers to outcomes and messages. Its constructor takes the texts that differ between the backends.
 */
public final class ServerErrors {

    /** The server sends this on a new connection before it reads anything, and closes it. */
    public static final String TOO_MANY_CLIENTS = "ERR max number of clients";

    /** Redis before 7 wraps the error of a command in an error of the script. */
    private static final Pattern WRAPPED = Pattern.compile("^ERR Error running script.*?: -?([A-Z]{2,}) ");

    private static final Pattern PREFIX =
            Pattern.compile("^ERR (?:Error running script.*@user_script: ?[0-9]+: )?", Pattern.DOTALL);

    private static final Pattern NOT_PERMITTED = Pattern.compile(
            "^(?:ERR |-)*NOPERM |The user executing the script can't|ACL failure in script|permissions to run the '");
    private static final Pattern NOT_KNOWN =
            Pattern.compile("unknown command|Unknown Redis command|not allowed from script", Pattern.CASE_INSENSITIVE);
    private static final Pattern OBJECT = Pattern.compile("(?:access|publish to) (?:the '.*' |[a-z ]*?)(key|channel)");
    private static final Pattern NAMED = Pattern.compile("(?:run the|unknown command)[ ,]*['`]([a-zA-Z|]{1,40})['`]");

    /** Redis before 7.2 names only the script and the line that it refused. */
    private static final Pattern LINE =
            Pattern.compile("([0-9a-f]{40})\\b.*?@user_script: ?([0-9]{1,4})", Pattern.DOTALL);

    private static final Set<String> UNKNOWN_TO_SENTINELS = Set.of("EVAL", "EVALSHA", "SELECT", "CLUSTER");

    private static final Map<String, Meaning> BY_CODE = Map.ofEntries(
            entry("LOADING", Outcome.NOT_APPLIED, "is loading its data"),
            entry("READONLY", Outcome.NOT_APPLIED, "is a read-only replica"),
            entry("MASTERDOWN", Outcome.NOT_APPLIED, "is a replica that has lost its master"),
            entry("CLUSTERDOWN", Outcome.NOT_APPLIED, "belongs to a cluster that is down"),
            entry("TRYAGAIN", Outcome.NOT_APPLIED, "is moving the keys of this lock"),
            entry("NOREPLICAS", Outcome.NOT_APPLIED, "has too few replicas to accept writes"),
            entry("OOM", Outcome.NOT_APPLIED, "has reached its maxmemory (OOM)"),
            entry("MISCONF", Outcome.NOT_APPLIED, "accepts no writes because it cannot save its data"),
            entry("BUSY", Outcome.NOT_APPLIED, "is busy with another script"),
            entry("CROSSSLOT", Outcome.REFUSED, "keeps the keys of this request in different slots"),
            entry("NOAUTH", Outcome.REFUSED, "requires a password"),
            entry("WRONGPASS", Outcome.REFUSED, "refused the user name or password"),
            entry("DENIED", Outcome.REFUSED, "accepts only local connections, because it is in protected mode"));

    /** Refusals whose code is only {@code ERR}, by the beginning of their text. */
    private static final Map<String, String> BY_TEXT = Map.of(
            "invalid DB index", "has no database with this number",
            "DB index is out of range", "has no database with this number",
            "This instance has cluster support disabled", "is not a node of a cluster",
            "SELECT is not allowed in cluster mode", "is a node of a cluster, which has only database 0",
            "AUTH <password> called without any password configured", "has no password, but one was given",
            "Client sent AUTH, but no password is set", "has no password, but one was given",
            "invalid password", "refused the password",
            "operation not permitted", "requires a password",
            "Protocol error: unauthenticated", "requires a password");

    private final String keys;
    private final String channels;
    private final String unnamedCommands;
    private final String sentinels;

    /**
     * @param keys the rule that permits the keys of locks
     * @param channels the rule that permits their channels
     * @param unnamedCommands the rules for commands that a script calls by a variable
     * @param sentinels the way to open locks through sentinels
     */
    public ServerErrors(String keys, String channels, String unnamedCommands, String sentinels) {
        this.sentinels = sentinels;
        this.keys = keys;
        this.channels = channels;
        this.unnamedCommands = unnamedCommands;
    }

    /**
     * The meaning of an error.
     *
     * @param words the predicate of a message whose subject is the server
     */
    public record Meaning(Outcome outcome, String words) {}

    /** The first word of an error, or of the error of a command inside it. */
    public static String code(String error) {
        Matcher wrapped = WRAPPED.matcher(error);
        return wrapped.find() ? wrapped.group(1) : error.split(" ", 2)[0];
    }

    /** Empty if the error is not known. */
    public Optional<Meaning> meaning(String error) {
        if (error.startsWith(TOO_MANY_CLIENTS)) {
            return Optional.of(new Meaning(Outcome.NOT_APPLIED, "has reached its maxclients"));
        }
        return Optional.ofNullable(BY_CODE.get(code(error)))
                .or(() -> refusal(error).map(words -> new Meaning(Outcome.REFUSED, words)));
    }

    private Optional<String> refusal(String error) {
        if (NOT_PERMITTED.matcher(error).find()) {
            return Optional.of("does not give this user a permission that locks need: " + rule(error) + " (NOPERM)");
        }
        if (NOT_KNOWN.matcher(error).find()) {
            return Optional.of("does not support a command that locks need"
                    + command(error)
                            .map(name -> name.toUpperCase(Locale.ROOT))
                            .map(name -> ": " + name
                                    + (UNKNOWN_TO_SENTINELS.contains(name)
                                            ? "; if it is a sentinel, use " + sentinels
                                            : ""))
                            .orElse(""));
        }
        String text = PREFIX.matcher(error).replaceFirst("");
        return BY_TEXT.keySet().stream().filter(text::startsWith).findFirst().map(BY_TEXT::get);
    }

    private String rule(String error) {
        Matcher object = OBJECT.matcher(error);
        if (object.find()) {
            return object.group(1).equals("key") ? keys : channels;
        }
        return command(error)
                .map(name -> "+" + name)
                .orElse(LINE.matcher(error).find() ? unnamedCommands : "@scripting, keys and their commands");
    }

    private static Optional<String> command(String error) {
        Matcher named = NAMED.matcher(error);
        if (named.find()) {
            return Optional.of(named.group(1));
        }
        Matcher line = LINE.matcher(error);
        return line.find() ? LuaScript.commandAt(line.group(1), Integer.parseInt(line.group(2))) : Optional.empty();
    }

    private static Map.Entry<String, Meaning> entry(String code, Outcome outcome, String words) {
        return Map.entry(code, new Meaning(outcome, words + " (" + code + ")"));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.redissupport.internal.LuaScript;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.redissupport.internal.master.MasterCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.args.Rawable;

/** A Lua script and its SHA-1 digest, by which EVALSHA refers to it. Immutable. */
public final class Script {

    /** Encoded numbers of keys, made once because every request needs one. */
    private static final List<Rawable> KEY_COUNTS = IntStream.range(0, 6)
            .mapToObj(count -> raw(Integer.toString(count)))
            .toList();

    private final byte[] text;
    private final byte[] digest;
    private final Predicate<Object> leaseReply;
    private final String firstWhenChecked;
    private volatile Optional<Script> checked = Optional.empty();

    /** The role of a server for the keys of a call. */
    public enum Route {
        /** The server has the keys. */
        OWNER,
        /**
         * The server imports the slot of the keys, and accepts only the command after an ASKING. The script is sent as text, because
         * a failed EVALSHA would use up the ASKING.
         */
        IMPORTER
    }

    /**
     * A script with its keys and arguments.
     *
     * @param requiredKeys the number of keys that the script needs; it also works without the following ones
     * @param step what the script does to a lease of the backend
     */
    public record Call(
            Script script, List<String> keys, int requiredKeys, List<String> arguments, Route route, LeaseStep step) {

        /** The same call for the node of a cluster that imports its slot. */
        public Call toImporter() {
            return new Call(script, keys, requiredKeys, arguments, Route.IMPORTER, step);
        }

        /** The same call as another step. */
        public Call as(LeaseStep other) {
            return new Call(script, keys, requiredKeys, arguments, route, other);
        }

        /** The same call within a {@link MasterCheck} with these arguments, unless they are empty. */
        public Call checked(List<String> check) {
            if (check.isEmpty()) {
                return this;
            }
            List<String> all = new ArrayList<>(arguments);
            all.addAll(check);
            return new Call(script.checked(), keys, requiredKeys, all, route, step);
        }

        /** The short form, for a server that has the script in its cache. */
        public CommandArguments byDigest() {
            return command(Command.EVALSHA, script.digest);
        }

        /** The long form, with the text of the script. */
        public CommandArguments byText() {
            return command(Command.EVAL, script.text);
        }

        /** The same call without its last key, if that key is optional. */
        public Call withoutOptionalKey() {
            return keys.size() == requiredKeys
                    ? this
                    : new Call(script, keys.subList(0, keys.size() - 1), requiredKeys, arguments, route, step);
        }

        private CommandArguments command(Command command, byte[] textOrDigest) {
            // keys are added as plain arguments, because Jedis would compute the cluster slot of each declared key
            List<Object> all = new ArrayList<>(2 + keys.size() + arguments.size());
            all.add(raw(textOrDigest));
            all.add(keys.size() < KEY_COUNTS.size() ? KEY_COUNTS.get(keys.size()) : keys.size());
            for (int i = 0; i < keys.size(); i++) {
                all.add(raw(keys.get(i)));
            }
            for (int i = 0; i < arguments.size(); i++) {
                all.add(raw(arguments.get(i)));
            }
            return new CommandArguments(command).addObjects(all);
        }
    }

    private Script(byte[] text, byte[] digest, Predicate<Object> leaseReply, String firstWhenChecked) {
        this.firstWhenChecked = firstWhenChecked;
        this.text = text;
        this.digest = digest;
        this.leaseReply = leaseReply;
    }

    public static Script of(String... parts) {
        LuaScript script = LuaScript.of(parts);
        return new Script(script.text().getBytes(UTF_8), script.digest().getBytes(UTF_8), _ -> false, "");
    }

    /** The same script, with the replies that grant or renew a lease. Replicas may have to acknowledge these. */
    Script withLeaseReply(Predicate<Object> replies) {
        return new Script(text, digest, replies, firstWhenChecked);
    }

    /** The same script with statements that precede it only within a {@link MasterCheck}. */
    Script withFirstWhenChecked(String statements) {
        return new Script(text, digest, leaseReply, statements);
    }

    private Script checked() {
        if (checked.isEmpty()) {
            checked = Optional.of(
                    of(MasterCheck.around(firstWhenChecked + new String(text, UTF_8), LuaBlocks.WRITE_NOTHING)));
        }
        return checked.orElseThrow();
    }

    /** Returns whether a reply grants or renews a lease. */
    public boolean isLease(Object reply) {
        return leaseReply.test(reply);
    }

    public Call on(List<String> keys, List<String> arguments) {
        return on(keys, keys.size(), arguments, LeaseStep.Other.NONE);
    }

    Call on(List<String> keys, int requiredKeys, List<String> arguments, LeaseStep step) {
        return new Call(this, keys, requiredKeys, arguments, Route.OWNER, step);
    }

    /** A call that also works without its last key. */
    Call onOptionalLast(List<String> keys, List<String> arguments) {
        return on(keys, keys.size() - 1, arguments, LeaseStep.Other.NONE);
    }

    public byte[] text() {
        return text.clone();
    }

    public byte[] digest() {
        return digest.clone();
    }

    static Rawable raw(String text) {
        return raw(text.getBytes(UTF_8));
    }

    /** Avoids the copy that Jedis makes of a byte array. The bytes never change. */
    private static Rawable raw(byte[] bytes) {
        return () -> bytes;
    }
}

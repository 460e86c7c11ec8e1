// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.redissupport.internal.LuaScript;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.RequestFailures;
import java.util.List;
import java.util.Optional;

/**
 * Wraps a script, so that it runs only on the master that the client expects, and can report the facts of that server. The check thus costs
 * no round trip, and no restart can come between the check and the script.
 */
public final class MasterCheck {

    /** In place of an id: the script runs on every master. */
    static final String ANY_MASTER = "any";

    /** In place of an id: the server only reports its facts. */
    static final String NO_MASTER = "none";

    private static final String WITH_FACTS = "facts";

    private static final String CHECK = """
            -- Runs the script in the function below only on the master with the expected id. Both arguments of this check come last.
            -- Returns {INFO} if the script has not run, and otherwise {INFO or NO_FACTS, reply}. INFO is empty if it is not permitted.
            local wants_facts = table.remove(ARGV) == 'facts'
            local expected = table.remove(ARGV)
            local NO_FACTS = 0

            local function info(section)
              local text = redis.pcall('info', section)
              return type(text) == 'string' and text or ''
            end

            local facts = info(wants_facts and 'default' or 'replication')
            if string.find(facts, 'slave_read_only:0', 1, true) then
              return redis.error_reply('READONLY for locks: this replica accepts writes, but its master does not get them')
            end
            local master_id = string.match(facts, 'master_replid:(%x+)')
            """;

    private static final String RUN = """
            local reply = run()
            if type(reply) == 'table' and reply.err then
              return reply
            end
            return {wants_facts and facts or NO_FACTS, reply}
            """;

    private MasterCheck() {}

    /**
     * Returns the text of the checked script.
     *
     * @param writeNothing statements that change nothing, and fail unless the server accepts writes. A replica thus reports no facts, and
     *     the pause after a restart begins only when holders can write
     */
    public static String around(String script, String writeNothing) {
        return String.join(
                "\n",
                CHECK
                        + LuaScript.block(
                                "if master_id and master_id ~= expected and expected ~= '" + ANY_MASTER + "' then",
                                writeNothing,
                                "return {wants_facts and facts or info('default')}"),
                LuaScript.block("local function run()", script),
                RUN);
    }

    /** The arguments with which a master only reports its facts. It keeps the script in its cache. */
    public static List<String> onlyFacts() {
        return withFacts(NO_MASTER);
    }

    static List<String> expecting(String id) {
        return List.of(id, "id");
    }

    static List<String> withFacts(String id) {
        return List.of(id, WITH_FACTS);
    }

    /** The answer of a checked script. It has no reply if the script has not run. */
    record Answer(Optional<ServerFacts> facts, Optional<Object> reply) {

        static Answer of(Object checked, String serverName) {
            if (!(checked instanceof List<?> parts && (parts.size() == 1 || parts.size() == 2))) {
                throw RequestFailures.unexpected(serverName, checked);
            }
            Object facts = ReplyValues.orNothing(parts.getFirst());
            return new Answer(
                    ReplyValues.isText(facts)
                            ? Optional.of(new ServerFacts(ReplyValues.text(facts)))
                            : Optional.empty(),
                    parts.size() == 2 ? Optional.of(ReplyValues.orNothing(parts.getLast())) : Optional.empty());
        }
    }
}

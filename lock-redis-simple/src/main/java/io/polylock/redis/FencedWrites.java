// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import redis.clients.jedis.UnifiedJedis;

/**
 * Writes to hashes in Redis, and refuses a write if a lease with a larger fencing token has written before. This stops a holder
 * whose lease ended without its noticing, for example during a pause of the process. The hash keeps the largest token in the
 * field {@value #TOKEN_FIELD}; deleting the hash deletes the token too. The hashes may be on another server than the locks.
 * Thread-safe.
 *
 * <p>Source: <a href="https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html">How to do distributed
 * locking</a>, on fencing.
 */
public final class FencedWrites {

    /** The field of a hash with the largest fencing token that has written to it, in decimal digits. */
    public static final String TOKEN_FIELD = "fencing-token";

    /**
     * The script, for clients in other languages. KEYS: the hash. ARGV: the token in decimal digits, then fields and values.
     * Returns 1 if it wrote the fields, and 0 if the token is outdated. Tokens are compared as text, first by length, because Lua
     * uses doubles, which cannot represent all integers above 2^53.
     */
    public static final String SCRIPT = """
            local token, last = ARGV[1], redis.call('hget', KEYS[1], 'fencing-token') or '0'
            if not (string.find(token, '^[1-9]%d*$') and string.find(last, '^%d+$')) then
              return redis.error_reply('ERR a fencing token must be a positive number in decimal digits')
            end
            if #last > #token or (#last == #token and last > token) then
              return 0
            end
            redis.call('hset', KEYS[1], 'fencing-token', token, unpack(ARGV, 2))
            return 1
            """;

    /** The limit of Lua for the arguments of one call. */
    private static final int MOST_FIELDS = 1_000;

    private static final Long WRITTEN = 1L;

    private final UnifiedJedis client;

    /** The result of a write. */
    public enum Result {
        /** All fields were written. */
        WRITTEN,
        /** Nothing was written, because a lease with a larger token has written before. */
        OUTDATED
    }

    private FencedWrites(UnifiedJedis client) {
        this.client = client;
    }

    /**
     * Creates an instance that writes through a client of the application.
     *
     * @param client is never closed by this class
     */
    public static FencedWrites through(UnifiedJedis client) {
        return new FencedWrites(Objects.requireNonNull(client, "client"));
    }

    /**
     * Writes fields of a hash, all or none, unless a lease with a larger token has written to it. The same lease may write again.
     * It should do so after an exception of the client, because the outcome of the write is then unknown.
     *
     * @param key the key of the hash, which the first write creates
     * @param fields the fields to write, at most 1,000; other fields do not change
     * @param token the fencing token of the lease that protects the hash, positive
     * @throws IllegalArgumentException if the token is not positive, or the number or a name of the fields is invalid; nothing is
     *     written
     * @throws redis.clients.jedis.exceptions.JedisException if the client throws it, or if the key has a value of another kind,
     *     which is not changed
     */
    public Result put(String key, Map<String, String> fields, long token) {
        if (token <= 0) {
            throw new IllegalArgumentException("a fencing token must be positive but was " + token);
        }
        if (fields.isEmpty() || fields.size() > MOST_FIELDS) {
            throw new IllegalArgumentException(
                    "a write must have 1 to " + MOST_FIELDS + " fields but has " + fields.size());
        }
        if (fields.containsKey(TOKEN_FIELD)) {
            throw new IllegalArgumentException("the field '" + TOKEN_FIELD + "' is reserved for the token");
        }
        List<String> arguments = new ArrayList<>(List.of(Long.toString(token)));
        fields.forEach((field, value) -> arguments.addAll(List.of(field, value)));
        return WRITTEN.equals(client.eval(SCRIPT, List.of(key), arguments)) ? Result.WRITTEN : Result.OUTDATED;
    }
}

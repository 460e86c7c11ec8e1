// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.redissupport.internal.ReaderGroups;

/**
 * The Lua text of the scripts for readers. The rules of {@link LockScripts} apply. The value of the lock is {@code ID shared ENTRY
 * ENTRY}, with the entries of {@link ReaderGroups}. ID is the first eight digits of the owner token that started the group.
 */
final class ReadScripts {

    /** Reads the group, if {@code held} is one. */
    private static final String GROUP =
            """
            local group = held and string.match(held, GROUP_ID)
            local entries = group and held or ''
            local function store(members, expiry)
              redis.call('set', KEYS[1], group .. ' shared ' .. members, 'pxat', expiry)
            end
            """
                    .replace("GROUP_ID", LockScripts.GROUP_ID);

    private static final String COMPANION = "local function companion() return read(KEYS[2], '') end";

    /** GETEX counts as the first write, so that a full server accepts the SET that follows. */
    private static final String READ_FOR_WRITE = "local held = read(KEYS[1], '', 'getex')";

    private static final String REQUIRE_MEMBER =
            """
            if not own then
              return held and -1 or 0
            end
            """;

    /*
     * Starts or joins a group.
     * KEYS: 1 lock, 2 companion, 3 waiting list.
     * ARGV: 1 owner token, 2 TTL in ms; if this backend waits, also 3 its channel, 4 command that adds it to the list.
     * Returns the fencing token as text, or the time in ms for which the lock is contended as a number.
     */
    static final Script ACQUIRE = Script.of(
                    LockScripts.RETENTION,
                    LockScripts.READ,
                    LockScripts.ADD_TO_WAITING_LIST,
                    COMPANION,
                    """
            local function contended(left)
              read(KEYS[1], '', 'getex')
              if ARGV[3] then
                add_waiter(ARGV[3], ARGV[4])
              end
              return left
            end
            local held = read(KEYS[1], '')
            """,
                    GROUP,
                    ReaderGroups.MEMBERS,
                    """
            if held and not group then
              local left = redis.call('pttl', KEYS[1])
              return contended(HOLDER_REPLY)
            end
            """
                            .replace("HOLDER_REPLY", LockScripts.HOLDER_REPLY),
                    ReaderGroups.REQUIRE_ADMISSION,
                    ReaderGroups.GRANT,
                    "if starts then",
                    LockScripts.SIGNAL,
                    LockScripts.SIGNAL_ALL,
                    """
              signal_all(KEYS[3])
            end
            return string.format('%.0f', token)
            """)
            .withLeaseReply(byte[].class::isInstance);

    /* Renews a member. KEYS, ARGV and the reply are those of LockScripts.RENEW for one lease. */
    static final Script RENEW = Script.of(
                    LockScripts.RETENTION,
                    LockScripts.READ,
                    LockScripts.SLACK,
                    READ_FOR_WRITE,
                    GROUP,
                    ReaderGroups.OWN_ENTRY,
                    REQUIRE_MEMBER,
                    LockScripts.EXTEND_COMPANIONS,
                    """
                    local function replace(value, expiry)
                      if expiry then
                        redis.call('set', KEYS[1], value, 'pxat', expiry)
                      else
                        redis.call('set', KEYS[1], value, 'keepttl')
                      end
                    end
                    """,
                    ReaderGroups.RENEW,
                    "return 1")
            .withLeaseReply(reply -> reply.equals(1L));

    /*
     * Removes a member. The last one frees the lock and signals all waiting backends.
     * KEYS and the reply are those of LockScripts.RELEASE.
     * ARGV: 1 owner token.
     */
    static final Script RELEASE = Script.of(
            LockScripts.RETENTION,
            LockScripts.READ,
            READ_FOR_WRITE,
            GROUP,
            ReaderGroups.MEMBERS,
            REQUIRE_MEMBER,
            "if #others > 0 then",
            LockScripts.SLACK,
            """
              store_members()
              local unused_ttl = own - last
              retention = retention + last - millis
            """,
            LockScripts.SHORTEN_COMPANION,
            """
              return 1
            end
            """,
            LockScripts.SIGNAL,
            LockScripts.SIGNAL_ALL,
            LockScripts.DELETE,
            "return signal_all(KEYS[3]) and 2 or 1");

    /*
     * Holds back new readers, if a group holds the lock.
     * KEYS: 1 lock, 2 companion.
     * ARGV: 1 owner token, which is not used, 2 time in ms.
     */
    static final Script HOLD_BACK = Script.of(
            LockScripts.READ,
            COMPANION,
            READ_FOR_WRITE,
            "if held and string.find(held, " + LockScripts.GROUP_ID + ") then",
            ReaderGroups.HOLD_BACK,
            """
            end
            return 0
            """);

    private ReadScripts() {}
}

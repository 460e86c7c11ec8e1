// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

/** The Lua names of the reply codes that {@link LockReplies} translates. */
public final class LuaReplies {

    public static final String OWNERSHIP = "local HELD, ABSENT, OTHER_OWNER = 1, 0, -1";

    public static final String CONTENTION =
            "local NO_TIME, FOREIGN_HOLDER = " + LockReplies.NO_TIME + ", " + LockReplies.FOREIGN_HOLDER;

    public static final String REFUSALS = "local FOREIGN_COMPANION, TOKENS_USED_UP = " + LockReplies.FOREIGN_COMPANION
            + ", " + LockReplies.TOKENS_USED_UP + "\n";

    private LuaReplies() {}
}

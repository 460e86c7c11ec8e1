// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.spi.Fencing;
import java.util.OptionalLong;

/** Fencing tokens as a table stores them. */
public final class Tokens {

    private Tokens() {}

    /** Empty for a value that no lease of Polylock can have. */
    public static OptionalLong ifValid(long token) {
        return token > 0 && token < Fencing.TOKEN_LIMIT ? OptionalLong.of(token) : OptionalLong.empty();
    }
}

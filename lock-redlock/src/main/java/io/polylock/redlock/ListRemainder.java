// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.spi.LockName;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The part of a quorum's list that no page has shown yet. Its cursor contains the names, because a node need not return the same
 * page twice.
 *
 * @param names locks that a node has listed, and about which the other nodes have not been asked
 * @param next the cursor of the locks that follow them; empty if there are none
 */
record ListRemainder(List<LockName> names, Optional<String> next) {

    private static final String MARK = "+";

    /** Empty for a cursor without names. */
    static Optional<ListRemainder> parse(String cursor) {
        int end = cursor.indexOf(';');
        if (!cursor.startsWith(MARK) || end < 0) {
            return Optional.empty();
        }
        List<LockName> names = Stream.of(cursor.substring(MARK.length(), end).split(",", -1))
                .map(name -> new LockName(new String(Base64.getUrlDecoder().decode(name), UTF_8)))
                .toList();
        return Optional.of(
                new ListRemainder(names, Optional.of(cursor.substring(end + 1)).filter(next -> !next.isEmpty())));
    }

    /** The cursor of what is left after some of the names; empty at the end of the list. */
    Optional<String> cursorAfter(int done) {
        if (done == names.size()) {
            return next;
        }
        return Optional.of(names.stream()
                .skip(done)
                .map(name -> Base64.getUrlEncoder().encodeToString(name.value().getBytes(UTF_8)))
                .collect(Collectors.joining(",", MARK, ";" + next.orElse(""))));
    }
}

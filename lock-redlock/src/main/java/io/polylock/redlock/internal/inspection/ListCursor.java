// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.inspection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.spi.LockName;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The part of a quorum's list that no page has shown yet. It contains names, because a node need not return the same page twice.
 *
 * @param names locks that a node has listed, and about which the other nodes have not been asked
 * @param node the number of the node that lists the locks which follow them
 * @param done how many nodes have been read completely
 * @param within the cursor of that node; empty at its first page
 */
record ListCursor(List<LockName> names, int node, int done, Optional<String> within) {

    static final ListCursor FIRST = new ListCursor(List.of(), 0, 0, Optional.empty());

    private static final Pattern TEXT = Pattern.compile("(?:\\+([^;]+);)?([0-9])/([0-9]):(.+)?", Pattern.DOTALL);

    static ListCursor parse(String text, int nodes) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches() || Integer.parseInt(parts.group(2)) > nodes) {
            throw new IllegalArgumentException("there is no page after '" + text + "'");
        }
        List<LockName> names = Stream.ofNullable(parts.group(1))
                .flatMap(all -> Stream.of(all.split(",", -1)))
                .map(name -> new LockName(new String(Base64.getUrlDecoder().decode(name), UTF_8)))
                .toList();
        int node = Integer.parseInt(parts.group(2));
        return new ListCursor(names, node, Integer.parseInt(parts.group(3)), Optional.ofNullable(parts.group(4)));
    }

    /** The text of what is left after some of the names. */
    String textAfter(int shown) {
        String left = names.stream()
                .skip(shown)
                .map(name -> Base64.getUrlEncoder().encodeToString(name.value().getBytes(UTF_8)))
                .collect(Collectors.joining(","));
        return (left.isEmpty() ? "" : "+" + left + ";") + node + "/" + done + ":" + within.orElse("");
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.spi.Holder;
import io.polylock.spi.Inspection.Page;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The position of a listing that scans one master after another. A master that has replaced that of the position is scanned from the
 * start, because a cursor of SCAN is valid on one server only.
 *
 * @param rank that of the current master
 * @param address the server that has returned the cursor
 */
public record MasterCursor(String rank, String cursor, String address) {

    private static final Pattern TEXT = Pattern.compile("(\\S{1,300}) ([0-9]{1,20}) (.+)");

    /**
     * A master.
     *
     * @param rank a text without blanks that decides the order of the masters
     * @param scan runs {@link ScanPage#SCAN_KEYS} on this master from a cursor, and returns the reply
     */
    public record Master(String rank, String address, Function<String, Object> scan) {

        private String position(String cursor) {
            return rank + " " + cursor + " " + address;
        }
    }

    /** Parses {@link Page#next()} of the previous page, which is empty before the first page. */
    public static MasterCursor of(Optional<String> after) {
        if (after.isEmpty()) {
            return new MasterCursor("", ScanPage.START, "");
        }
        Matcher parts = TEXT.matcher(after.get());
        if (!parts.matches()) {
            throw ScanPage.invalidPosition();
        }
        return new MasterCursor(parts.group(1), parts.group(2), parts.group(3));
    }

    /**
     * Reads the page at this position, from the last master whose rank is not higher.
     *
     * @param masters at least one, in the order of their ranks
     * @param holders inspects the keys that were found
     */
    public Page read(List<Master> masters, String serverName, Function<List<?>, List<Holder>> holders) {
        int following = 1;
        while (following < masters.size() && masters.get(following).rank.compareTo(rank) <= 0) {
            following++;
        }
        Master master = masters.get(following - 1);
        ScanPage page =
                ScanPage.of(master.scan.apply(master.address.equals(address) ? cursor : ScanPage.START), serverName);
        Optional<String> nextMaster =
                masters.stream().skip(following).findFirst().map(next -> next.position(ScanPage.START));
        return new Page(
                holders.apply(page.found()), page.next().map(master::position).or(() -> nextMaster));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.polylock.redissupport.internal.MasterCursor.Master;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class MasterCursorTest {

    /** The address and the cursor of each scan. */
    private final List<String> scans = new ArrayList<>();

    @Test
    void aListingScansEachMasterToItsEnd() {
        List<Master> masters = List.of(master("1", "a"), master("2", "b"));
        Optional<String> next = Optional.empty();
        for (int page = 0; page < 4; page++) {
            next = read(next, masters);
        }

        assertThat(scans).containsExactly("a 0", "a 7", "b 0", "b 7");
        assertThat(next).isEmpty();
    }

    @Test
    void aMasterThatHasReplacedAnotherIsScannedFromTheStart() {
        Optional<String> next = read(Optional.empty(), List.of(master("1", "a")));

        read(next, List.of(master("1", "replica")));

        assertThat(scans).containsExactly("a 0", "replica 0");
    }

    @Test
    void theMasterBeforeOneThatHasLeftIsScannedAgain() {
        List<Master> masters = List.of(master("1", "a"), master("2", "b"), master("3", "c"));
        Optional<String> atSecond = read(read(Optional.empty(), masters), masters);

        read(atSecond, List.of(masters.get(0), masters.get(2)));

        assertThat(scans).containsExactly("a 0", "a 7", "a 0");
    }

    @Test
    void aForeignPositionIsRefused() {
        assertThatIllegalArgumentException().isThrownBy(() -> MasterCursor.of(Optional.of("7")));
    }

    private static Optional<String> read(Optional<String> after, List<Master> masters) {
        return MasterCursor.of(after).read(masters, "Redis", keys -> List.of()).next();
    }

    /** A master with two pages. */
    private Master master(String rank, String address) {
        return new Master(rank, address, cursor -> {
            scans.add(address + " " + cursor);
            return List.of(cursor.equals("0") ? "7" : "0", List.of());
        });
    }
}

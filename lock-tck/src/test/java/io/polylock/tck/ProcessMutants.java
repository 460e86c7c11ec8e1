// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.Mutant.ofDisk;

import java.util.List;

/** Stores and clients with a defect that shows only between processes. */
final class ProcessMutants {

    private ProcessMutants() {}

    static List<Mutant> all() {
        return List.of(
                // the first four take longest
                ofDisk("P01", DiskDefect.NO_EXPIRY, "PRO-1"),
                ofDisk("P06", DiskDefect.CHECK_THEN_ACT, "PRO-3"),
                ofDisk("P09", DiskDefect.KEEPS_ALIVE, "PRO-5"),
                ofDisk("P22", DiskDefect.VIRTUAL_RELEASES, "PRO-8"),
                ofDisk("P23", DiskDefect.VIRTUAL_RENEWALS, "PRO-8"),
                ofDisk("P24", DiskDefect.VIRTUAL_HOUSEKEEPING, "PRO-8"),
                ofDisk("P02", DiskDefect.SHORT_TTL, "PRO-1"),
                ofDisk("P03", DiskDefect.DIES_WITH_HOLDER, "PRO-1"),
                ofDisk("P04", DiskDefect.TOKENS_FROM_ONE, "PRO-1"),
                ofDisk("P05", DiskDefect.BLIND_RELEASE, "PRO-2"),
                ofDisk("P07", DiskDefect.OWNER_BY_CONFIGURATION, "PRO-4"),
                ofDisk("P08", DiskDefect.CHECK_THEN_ACT, "PRO-4"),
                ofDisk("P10", DiskDefect.FREES_AT_EXIT, "PRO-5"),
                ofDisk("P11", DiskDefect.SHORT_TTL, "PRO-2"),
                ofDisk("P12", DiskDefect.CHECK_THEN_TAKE_OVER, "PRO-4"),
                ofDisk("P13", DiskDefect.LOCAL_TIME, "PRO-6"),
                ofDisk("P14", DiskDefect.LOCAL_TOKENS, "PRO-6"),
                ofDisk("P15", DiskDefect.LOCAL_DIGITS, "PRO-6"),
                ofDisk("P16", DiskDefect.DEFAULT_CHARSET, "PRO-6"),
                ofDisk("P17", DiskDefect.CLIENT_COMPARES, "PRO-7"),
                ofDisk("P18", DiskDefect.CLIENT_GRANTS, "PRO-7"),
                ofDisk("P19", DiskDefect.CLIENT_RENEWS, "PRO-7"),
                ofDisk("P20", DiskDefect.CLIENT_PROLONGS, "PRO-7"),
                ofDisk("P21", DiskDefect.CLIENT_TOKENS, "PRO-7"));
    }
}

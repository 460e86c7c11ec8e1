// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.internal.Checks;
import io.polylock.spi.Holder;
import java.util.ArrayList;
import java.util.List;

/** Describes the holder of a lock for operators. */
final class HolderText {

    private HolderText() {}

    /** Returns the holder of a lock and its age, such as {@code held by web-1:4711 for 5 min, 28 s left}. */
    static String sentence(Holder holder) {
        return "held by " + owner(holder)
                + holder.heldFor().map(age -> " for " + Messages.text(age)).orElse("") + ", " + remaining(holder);
    }

    /** The label of the holder, or the start of its owner token if it has no label. */
    static String owner(Holder holder) {
        return Checks.printable(
                holder.label().filter(label -> !label.isBlank()).orElseGet(() -> "owner " + holder.ownerHint() + "…"));
    }

    private static String remaining(Holder holder) {
        return holder.remaining().map(left -> Messages.text(left) + " left").orElse("without an end");
    }

    /** Returns the name, the owner, the fencing token, the remaining time and the age, as cells of a table. */
    static List<String> cells(Holder holder) {
        List<String> cells = new ArrayList<>();
        cells.add(Checks.printable(holder.name()));
        cells.add(owner(holder));
        cells.add(
                holder.fencingToken().isPresent()
                        ? Long.toString(holder.fencingToken().getAsLong())
                        : "-");
        cells.add(holder.remaining().map(Messages::text).orElse("no end"));
        cells.add(holder.heldFor().map(Messages::text).orElse("-"));
        return cells;
    }
}

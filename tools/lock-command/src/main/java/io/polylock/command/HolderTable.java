// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.spi.Holder;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Help.Ansi;

/** Shows locks as a table for persons. */
final class HolderTable {

    private static final List<String> HEADER = List.of("LOCK", "HOLDER", "TOKEN", "TIME LEFT", "HELD FOR");
    private static final String GAP = "  ";

    private HolderTable() {}

    /** Returns the header and one line for each lock; nothing if there is none. */
    static Stream<String> lines(List<Holder> holders, Ansi ansi) {
        if (holders.isEmpty()) {
            return Stream.empty();
        }
        List<List<String>> rows = Stream.concat(
                        Stream.of(HEADER), holders.stream().map(HolderText::cells))
                .toList();
        int[] widths = IntStream.range(0, HEADER.size())
                .map(column -> rows.stream()
                        .mapToInt(row -> row.get(column).length())
                        .max()
                        .orElse(0))
                .toArray();

        String header = ansi.new Text("@|bold " + line(HEADER, widths) + "|@").toString();
        return Stream.concat(Stream.of(header), rows.stream().skip(1).map(row -> line(row, widths)));
    }

    private static String line(List<String> row, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < row.size(); column++) {
            String cell = row.get(column);
            line.append(cell).append(" ".repeat(widths[column] - cell.length())).append(GAP);
        }
        return line.toString().stripTrailing();
    }
}

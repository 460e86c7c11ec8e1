// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The rows of a quorum of Redis servers. */
final class QuorumRows {

    private static final Duration SHORT_TTL = Duration.ofSeconds(9);

    private static final Procedure KILLED = new Procedure("one node killed", Traffic.LIGHT, QuorumDeployment::kill);
    private static final Procedure HANGS = new Procedure("one node hangs", Traffic.LIGHT, QuorumDeployment::hang);
    private static final Procedure FAR = new Procedure(
            "one node 100 ms away, then a minority of near ones killed",
            Traffic.LIGHT,
            QuorumDeployment::dependOnFarNode);
    private static final Procedure REFUSES =
            new Procedure("one node out of memory", Traffic.LIGHT, QuorumDeployment::refuse);
    private static final Procedure RESTART =
            new Procedure("rolling restart with `appendfsync always`", Traffic.LIGHT, QuorumDeployment::restart);
    private static final Procedure RESTART_EMPTY = new Procedure(
            "rolling restart without data, or each node replaced at its address",
            Traffic.SPARSE,
            QuorumDeployment::restartEmpty);
    private static final Procedure MOVE = new Procedure(
            "each node replaced at another address, with a rolling deployment", Traffic.SPARSE, QuorumDeployment::move);
    private static final Procedure BURST = new Procedure(
            "48 calls at once after an idle minute, nodes 10 ms away", Traffic.SPARSE, QuorumDeployment::burst);

    private QuorumRows() {}

    /** All procedures on three and five nodes, with default options. */
    static Stream<Row<?>> all() {
        return Stream.of(KILLED, HANGS, FAR, REFUSES, RESTART, RESTART_EMPTY, MOVE, BURST)
                .flatMap(procedure -> Stream.of(procedure.on(3), procedure.on(5)));
    }

    /** They run alone, because the heavy traffic of the other short rows can delay the first call of a client for seconds. */
    static Stream<Row<?>> shortRows() {
        return Stream.of(RESTART_EMPTY.withShortTtlOn(3), RESTART.on(3), KILLED.on(3), HANGS.on(5), REFUSES.on(3))
                .map(Row::alone);
    }

    /** The longest rows come first. */
    static Stream<Row<?>> longRows() {
        List<String> shortRows = shortRows().map(Row::toString).toList();
        List<Row<?>> rows = new ArrayList<>(
                all().filter(row -> !shortRows.contains(row.toString())).toList());
        Collections.reverse(rows);
        return rows.stream();
    }

    private record Procedure(String name, Traffic traffic, BiConsumer<QuorumDeployment, Trial> steps) {

        Row<?> on(int nodes) {
            return row(nodes + " nodes", () -> new QuorumDeployment(nodes, "", traffic));
        }

        /** A node that has lost its data counts again after 10 s instead of 61 s. */
        Row<?> withShortTtlOn(int nodes) {
            String option = "maxTtl=" + SHORT_TTL.toMillis();
            return row(
                    nodes + " nodes, " + option,
                    () -> new QuorumDeployment(nodes, "?" + option, new Traffic(SHORT_TTL, Traffic.LIGHT.slowdown())));
        }

        private Row<?> row(String variant, Supplier<QuorumDeployment> servers) {
            return new Row<>(
                    "Quorum (" + variant + ")",
                    name,
                    servers,
                    steps,
                    Expected.noHarm(5).with(Expected.Tries.MAY_TIME_OUT));
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs one row of {@link OperationsIT} each for Sentinel, Cluster and PostgreSQL. */
@Tag("gate")
class CommonFailoversIT {

    private static final Set<String> NAMES = Set.of(
            "Sentinel: master killed",
            "Cluster: master killed",
            "PostgreSQL, synchronous standby: primary cut off with one client, promotion after 5 s");

    @TestFactory
    @Execution(ExecutionMode.CONCURRENT)
    Stream<DynamicTest> failovers() {
        List<Row<?>> rows =
                Rows.all().filter(row -> NAMES.contains(row.toString())).toList();

        assertThat(rows).hasSameSizeAs(NAMES);
        return Row.tests(rows.stream());
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the rows of the gate. {@code -Dpolylock.operations=TEXT} selects those whose name matches this regular expression. */
@Execution(ExecutionMode.CONCURRENT)
class OperationsIT {

    @TestFactory
    @Tag("full")
    Stream<DynamicTest> redisAndPostgresql() {
        return Row.tests(Stream.of(Rows.sentinel(), Rows.cluster(), QuorumRows.ofTheGate(), SqlRows.postgresql())
                .flatMap(rows -> rows));
    }

    @TestFactory
    @Tag("full")
    @Tag("mysql")
    Stream<DynamicTest> mySql() {
        return Row.tests(SqlRows.mySql());
    }

    @TestFactory
    @Tag("full")
    @Tag("mysql")
    @Tag("galera")
    Stream<DynamicTest> galera() {
        return Row.tests(SqlRows.galeraOfTheGate());
    }

    @TestFactory
    @Tag("full")
    @Tag("mysql")
    @Tag("group-replication")
    Stream<DynamicTest> groupReplication() {
        return Row.tests(SqlRows.groupOfTheGate());
    }

    @TestFactory
    @Tag("mongodb")
    Stream<DynamicTest> mongoDb() {
        return Row.tests(MongoRows.ofTheGate());
    }
}

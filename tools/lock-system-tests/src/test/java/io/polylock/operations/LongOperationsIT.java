// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Runs the rows that {@link OperationsIT} leaves out, because they take minutes. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class LongOperationsIT {

    @TestFactory
    Stream<DynamicTest> quorum() {
        return Row.tests(QuorumRows.longRows());
    }

    @TestFactory
    @Tag("mysql")
    @Tag("galera")
    Stream<DynamicTest> galera() {
        return Row.tests(SqlRows.longGaleraRows());
    }

    @TestFactory
    @Tag("mysql")
    @Tag("group-replication")
    Stream<DynamicTest> groupReplication() {
        return Row.tests(SqlRows.longGroupRows());
    }

    @TestFactory
    @Tag("mongodb")
    Stream<DynamicTest> mongoDb() {
        return Row.tests(MongoRows.longRows());
    }
}

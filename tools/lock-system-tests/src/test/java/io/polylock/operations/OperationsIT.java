// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Runs the short rows. {@code -Dpolylock.operations=TEXT} selects those whose name matches this regular expression. The
 * methods are concurrent, but not the class, which would then run beside the soak tests.
 */
@Tag("failover")
class OperationsIT {

    @TestFactory
    @Execution(ExecutionMode.CONCURRENT)
    Stream<DynamicTest> redisAndPostgresql() {
        return Row.tests(Stream.of(Rows.redis(), QuorumRows.shortRows(), SqlRows.postgresql())
                .flatMap(rows -> rows));
    }

    @TestFactory
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("mysql")
    Stream<DynamicTest> mySql() {
        return Row.tests(SqlRows.mySql());
    }

    @TestFactory
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("mysql")
    @Tag("galera")
    Stream<DynamicTest> galera() {
        return Row.tests(SqlRows.shortGaleraRows());
    }

    @TestFactory
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("mysql")
    @Tag("group-replication")
    Stream<DynamicTest> groupReplication() {
        return Row.tests(SqlRows.shortGroupRows());
    }

    @TestFactory
    @Execution(ExecutionMode.CONCURRENT)
    @Tag("mongodb")
    Stream<DynamicTest> mongoDb() {
        return Row.tests(MongoRows.shortRows());
    }
}

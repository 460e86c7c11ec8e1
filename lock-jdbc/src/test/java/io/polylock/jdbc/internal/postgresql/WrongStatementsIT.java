// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.jdbc.internal.postgresql.sql.SqlFragments;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.servers.PostgresServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestExecutionResult.Status;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** The test kit detects each defect in the SQL of the backend by the expected rule, and none without a defect. */
@Tag("search")
class WrongStatementsIT {

    private static PostgresServer server;
    private static HikariDataSource pool;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        pool = new HikariDataSource();
        pool.setJdbcUrl(server.url());
        pool.setMaximumPoolSize(40);
        pool.setMinimumIdle(0);
        try (JdbcLockBackend backend = JdbcLockBackend.of(pool)) {
            backend.createTable();
        }
        WrongStatementTck.pool = pool;
    }

    @AfterAll
    static void stop() {
        WrongStatementTck.pool = null;
        pool.close();
        server.close();
    }

    static List<WrongStatement> mistakes() {
        return WrongStatement.all();
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void everyMistakeIsFoundByItsRule(WrongStatement mistake) {
        mistake.checkIn(statements());

        List<TestExecutionResult> results = run(mistake.rule(), Optional.of(mistake));

        assertThat(results).extracting(TestExecutionResult::getStatus).containsExactly(Status.FAILED);
        // not an error of the server
        assertThat(results.get(0).getThrowable()).get().isInstanceOf(AssertionError.class);
    }

    static Stream<String> rules() {
        return WrongStatement.all().stream().map(WrongStatement::rule).distinct();
    }

    @ParameterizedTest
    @MethodSource("rules")
    void theSameRulesPassWithoutAMistake(String rule) {
        assertThat(run(rule, Optional.empty()))
                .extracting(TestExecutionResult::getStatus)
                .containsExactly(Status.SUCCESSFUL);
    }

    private static List<TestExecutionResult> run(String rule, Optional<WrongStatement> mistake) {
        WrongStatementTck.seeded = mistake;
        PostDiscoveryFilter chosen = test ->
                FilterResult.includedIf(!test.isTest() || test.getDisplayName().startsWith(rule + " "));
        List<TestExecutionResult> results = new ArrayList<>();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(WrongStatementTck.class))
                                .filters(chosen)
                                .build(),
                        new TestExecutionListener() {
                            @Override
                            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                                if (test.isTest()) {
                                    results.add(result);
                                }
                            }
                        });
        return results;
    }

    /** The statements as the driver gets them. */
    private static List<String> statements() {
        return Stream.of(
                        LockSql.ACQUIRE,
                        LockSql.REACQUIRE,
                        LockSql.HAND_OVER,
                        LockSql.RENEW,
                        LockSql.RENEW_ALL,
                        LockSql.RELEASE,
                        LockSql.NOTIFY_NEXT,
                        LockSql.REGISTER)
                .map(statement -> SqlFragments.expand(statement, LockTable.of("polylock")))
                .map(statement -> statement.replaceAll("(?<!:):[a-zA-Z]+", "?"))
                .toList();
    }
}

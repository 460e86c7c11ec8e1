// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.table.LockTable;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

class PostgresErrorsTest {

    private final PostgresErrors errors = new PostgresErrors(LockTable.of("polylock"), "PostgreSQL");

    @ParameterizedTest
    @CsvSource({
        "ERROR, 40001, NOT_APPLIED",
        "FEHLER, 40001, NOT_APPLIED",
        "ОШИБКА, 55P03, NOT_APPLIED",
        "FEHLER, 57014, NOT_APPLIED",
        "FEHLER, 42P01, REFUSED",
        "FATAL, 57P01, UNKNOWN",
        "FATAL, 25P03, UNKNOWN",
        "FATAL, 08P01, UNKNOWN",
        "PANIK, XX000, UNKNOWN"
    })
    void theOutcomeDoesNotDependOnTheLanguageOfTheServer(String severity, String state, Outcome outcome) {
        PSQLException error =
                new PSQLException(new ServerErrorMessage("S" + severity + "\0C" + state + "\0Mnot now\0"));
        assertThat(errors.statementFailed(error).outcome()).isEqualTo(outcome);
        assertThat(PostgresErrors.reportedError(error).isPresent()).isEqualTo(outcome != Outcome.UNKNOWN);
        assertThat(RetryStrategy.after(error).isPresent()).isEqualTo(state.equals("40001"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"26000", "42P05"})
    void anErrorAboutAPreparedStatementNamesTheOptionForProxies(String state) {
        PSQLException error = new PSQLException(new ServerErrorMessage("SERROR\0C" + state + "\0MS_1\0"));

        assertThat(errors.statementFailed(error)).hasMessageContaining("prepareThreshold=0");
    }

    @Test
    void aLoginWithoutAnAnswerIsNoRefusal() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(SqlErrors.isLoginTimeout(failureToConnect(silent.getLocalPort())))
                    .isTrue();
        }
        assertThat(SqlErrors.isLoginTimeout(failureToConnect(1))).isFalse();
    }

    private static SQLException failureToConnect(int port) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setURL("jdbc:postgresql://127.0.0.1:" + port + "/orders?user=locks&loginTimeout=1");
        return catchThrowableOfType(SQLException.class, source::getConnection);
    }
}

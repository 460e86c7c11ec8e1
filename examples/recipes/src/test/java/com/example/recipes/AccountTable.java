// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import io.polylock.servers.PostgresServer;
import java.util.Optional;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A table with the balances of three accounts, in a PostgreSQL server of its own. */
final class AccountTable implements AutoCloseable {

    private final PostgresServer server = PostgresServer.start();
    private final CommitFaults faults = new CommitFaults(server.url());
    private final DataSource dataSource = faults.dataSource();
    private final JdbcClient database = JdbcClient.create(dataSource);

    AccountTable() {
        execute("CREATE TABLE account (id bigint PRIMARY KEY, cents bigint NOT NULL)");
        execute("INSERT INTO account VALUES (1, 1000), (2, 1000), (3, 1000)");
    }

    /** The URL for a lock manager that keeps its locks in the same database. */
    String lockUrl() {
        return server.url() + "&polylock.createTable=true";
    }

    /** Does what {@code @Transactional} does around a method. */
    TransactionTemplate transactions() {
        return new TransactionTemplate(new JdbcTransactionManager(dataSource));
    }

    /** Deletes all locks at a moment of the call's transaction, and returns the failure of the call. */
    Optional<Throwable> failureAfterLoss(CommitFaults.Moment moment, ThrowingCallable call) {
        JdbcClient outside = JdbcClient.create(new DriverManagerDataSource(server.url()));
        return faults.failureOf(
                moment, () -> outside.sql("DELETE FROM polylock").update(), call);
    }

    JdbcClient database() {
        return database;
    }

    void execute(String statement) {
        database.sql(statement).update();
    }

    long balance(long account) {
        return database.sql("SELECT cents FROM account WHERE id = ?")
                .param(account)
                .query(Long.class)
                .single();
    }

    void setBalance(long account, long cents) {
        database.sql("UPDATE account SET cents = ? WHERE id = ?")
                .param(cents)
                .param(account)
                .update();
    }

    @Override
    public void close() {
        server.close();
    }
}

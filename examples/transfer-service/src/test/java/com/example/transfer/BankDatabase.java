// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import static java.util.stream.Collectors.toSet;

import io.polylock.servers.LockServer;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A server with the accounts and transfers of the application, in tables that PostgreSQL, MariaDB and MySQL all accept. */
final class BankDatabase implements AutoCloseable {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final long OPENING_BALANCE = 1_000_000;

    /** InnoDB refreshes its list of transactions only if no query has read it for 100 ms. */
    private static final Duration POLL = Duration.ofMillis(150);

    private final AtomicLong lastAccount = new AtomicLong();
    private final LockServer server;
    private final JdbcClient client;
    private final JdbcClient observer;
    private final String sessionQuery;
    private final String waitersQuery;

    private BankDatabase(LockServer server, String observerUrl, String sessionQuery, String waitersQuery) {
        this.server = server;
        this.client = JdbcClient.create(new DriverManagerDataSource(server.url()));
        this.observer = JdbcClient.create(new DriverManagerDataSource(observerUrl));
        this.sessionQuery = sessionQuery;
        this.waitersQuery = waitersQuery;
    }

    static BankDatabase onPostgres() {
        PostgresServer server = PostgresServer.start();
        return new BankDatabase(
                server,
                server.url(),
                "SELECT pg_backend_pid()",
                "SELECT count(*) FROM pg_stat_activity WHERE ?::int = ANY (pg_blocking_pids(pid))");
    }

    /** Starts MariaDB or MySQL, as the settings of the test servers say. */
    static BankDatabase onMySql() {
        MySqlServer server = MySqlServer.start("performance-schema=ON");
        return new BankDatabase(
                server,
                server.adminUrl(),
                "SELECT connection_id()",
                "SELECT count(*) FROM sys.innodb_lock_waits WHERE blocking_pid = ?");
    }

    void createTables() {
        client.sql("CREATE TABLE accounts (id bigint PRIMARY KEY, balance bigint NOT NULL)")
                .update();
        client.sql("CREATE TABLE transfers (id varchar(36) PRIMARY KEY, payer bigint, payee bigint, amount bigint)")
                .update();
    }

    /** The properties of a process that uses this database. */
    List<String> properties() {
        return List.of(
                "spring.datasource.url=" + server.url(),
                "spring.sql.init.mode=never",
                "spring.jpa.properties.hibernate.type.preferred_uuid_jdbc_type=VARCHAR",
                "breakpoints.session-query=" + sessionQuery);
    }

    /** Opens new accounts, and returns their numbers. */
    List<Long> openAccounts(int count) {
        List<Long> accounts =
                Stream.generate(lastAccount::incrementAndGet).limit(count).toList();
        for (long account : accounts) {
            client.sql("INSERT INTO accounts (id, balance) VALUES (?, ?)")
                    .params(account, OPENING_BALANCE)
                    .update();
        }
        return accounts;
    }

    /** Waits until another session waits for a row that this session has locked. */
    void awaitWaiterFor(long session) {
        Eventually.until(LIMIT, () -> {
            LockSupport.parkNanos(POLL.toNanos());
            return observer.sql(waitersQuery).param(session).query(Long.class).single() > 0;
        });
    }

    Set<UUID> storedTransfers() {
        return client.sql("SELECT id FROM transfers").query((row, number) -> row.getString(1)).list().stream()
                .map(UUID::fromString)
                .collect(toSet());
    }

    /** The cents by which the balances differ from the stored transfers. With transfers of one cent, each is a lost update. */
    long lostUpdates(List<Long> accounts) {
        return client.sql("""
                        SELECT sum(abs(balance - :opening
                            + (SELECT coalesce(sum(amount), 0) FROM transfers WHERE payer = accounts.id)
                            - (SELECT coalesce(sum(amount), 0) FROM transfers WHERE payee = accounts.id)))
                        FROM accounts WHERE id IN (:accounts)""")
                .param("opening", OPENING_BALANCE)
                .param("accounts", accounts)
                .query(Long.class)
                .single();
    }

    /** The cents that all accounts together have gained since they were opened. */
    long surplus() {
        return client.sql("SELECT sum(balance - ?) FROM accounts")
                .param(OPENING_BALANCE)
                .query(Long.class)
                .single();
    }

    @Override
    public void close() {
        server.close();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.servers.MySqlServer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

@Tag("mysql")
class MySqlSetupsIT {

    @AutoClose
    private static final MySqlServer WRITER = MySqlServer.start("innodb-flush-log-at-trx-commit=1");

    /** As the readers of Aurora. */
    @AutoClose
    private static final MySqlServer READER = MySqlServer.start("server-id=2", "innodb-read-only=ON");

    private final String list =
            WRITER.url().replace(":" + WRITER.port(), ":" + WRITER.port() + ",127.0.0.1:" + READER.port());
    private final OrdinarySetups setups = new OrdinarySetups(WRITER.url());

    @TestFactory
    Stream<DynamicTest> dataSources() {
        return Stream.concat(
                setups.onEachDataSource("one host", WRITER.url()), setups.onEachDataSource("a list", list));
    }

    @TestFactory
    Stream<DynamicTest> formsWithSeveralWriters() {
        return Stream.of(
                        "mysql://127.0.0.1:$W,127.0.0.1:$R",
                        "mysql://[127.0.0.1:$W,127.0.0.1:$R]",
                        "mysql://(host=127.0.0.1,port=$W),(host=127.0.0.1,port=$R)",
                        "mysql://address=(host=127.0.0.1)(port=$W),address=(host=127.0.0.1)(port=$R)",
                        "mysql://polylock:@127.0.0.1:$W,polylock:@127.0.0.1:$R",
                        "mysql:loadbalance://127.0.0.1:$W,localhost:$W",
                        "mariadb://127.0.0.1:$W,localhost:$W",
                        "mariadb:sequential://127.0.0.1:$W,127.0.0.1:$R",
                        "mariadb:failover://127.0.0.1:$W,localhost:$W",
                        "mariadb:loadbalance://127.0.0.1:$W,localhost:$W")
                .map(form -> setups.refusedWithoutPool(form, urlOf(form)));
    }

    @TestFactory
    Stream<DynamicTest> replicationWithSeveralSources() {
        return Stream.of(
                        "mysql:replication://(host=127.0.0.1,port=$W,type=source),(host=localhost,port=$W,type=source)",
                        "mariadb:replication://127.0.0.1:$W,address=(host=localhost)(port=$W)(type=primary)")
                .map(form -> setups.refusedOnHikari(form, urlOf(form)));
    }

    @TestFactory
    Stream<DynamicTest> formsWithOneWriter() {
        return Stream.of(
                        "mysql://(host=127.0.0.1,port=$W)",
                        "mysql:loadbalance://127.0.0.1:$W",
                        "mysql:replication://127.0.0.1:$W,127.0.0.1:$R",
                        "mysql:replication://(host=127.0.0.1,port=$R,type=replica),(host=127.0.0.1,port=$W,type=source)",
                        "mariadb://address=(host=127.0.0.1)(port=$W)",
                        "mariadb:sequential://127.0.0.1:$W",
                        "mariadb:replication://127.0.0.1:$W,127.0.0.1:$R")
                .map(form -> setups.onHikari(form, pool -> pool.setJdbcUrl(urlOf(form))));
    }

    /** The comma in an option separates no hosts. */
    private static String urlOf(String form) {
        return "jdbc:" + form.replace("$W", "" + WRITER.port()).replace("$R", "" + READER.port())
                + "/polylock?user=polylock&sslMode=DISABLED&connectionAttributes=a:1,b:2";
    }

    @TestFactory
    Stream<DynamicTest> options() {
        return setups.withOptions(
                list,
                "useServerPrepStmts=true",
                "rewriteBatchedStatements=true",
                "useAffectedRows=true",
                "autoReconnect=true");
    }

    @TestFactory
    Stream<DynamicTest> settings() {
        return Stream.of(
                setups.onHikari("an initial statement that turns autocommit off", pool -> {
                    pool.setJdbcUrl(list);
                    pool.setAutoCommit(false);
                    pool.setConnectionInitSql("SET autocommit = 0");
                }),
                setups.onHikari("MariaDB's driver with the scheme of MySQL", pool -> {
                    // Connector/J refuses this value of sslMode.
                    pool.setJdbcUrl(
                            list.replace("jdbc:mariadb:", "jdbc:mysql:") + "&permitMysqlScheme=true&sslMode=disable");
                    pool.setDriverClassName("org.mariadb.jdbc.Driver");
                }));
    }

    @TestFactory
    Stream<DynamicTest> urls() {
        String twoProxies = list.replace("127.0.0.1:" + READER.port(), "localhost:" + WRITER.port());
        return Stream.of(
                setups.byUrl("one host", WRITER.url()),
                setups.byUrl("a list", list),
                setups.onHikari("replication", pool -> pool.setJdbcUrl(list.replace("://", ":replication://"))),
                setups.onHikari(
                        "loadbalance over two proxies",
                        pool -> pool.setJdbcUrl(twoProxies.replace("://", ":loadbalance://"))));
    }
}

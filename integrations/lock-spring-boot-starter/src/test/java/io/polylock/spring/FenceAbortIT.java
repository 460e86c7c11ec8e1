// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.polylock.servers.MySqlPair;
import io.polylock.spring.AbortedHolder.Hang;
import io.polylock.spring.AbortedHolder.Way;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** The fence aborts a holder that hangs, on each form of URL of both drivers. Some forms make the driver reconnect by itself. */
@Tag("mysql")
class FenceAbortIT {

    /** {@code $P} and {@code $Q} are two addresses of the primary, as of two routers. {@code $R} is its replica. */
    private static final List<String> URLS = List.of(
            "mysql://$P?",
            "mysql://$P?autoReconnect=true&autoReconnectForPools=true",
            "mysql://$P,$R?",
            "mysql://$P,$R?autoReconnect=true",
            "mysql://$P,$Q?autoReconnect=true&failOverReadOnly=false",
            "mysql:loadbalance://$P,$Q?",
            "mysql:loadbalance://$P,$Q?autoReconnect=true",
            "mysql:replication://$P,$R?",
            "mysql:replication://$P,$R?autoReconnect=true",
            "mariadb://$P?",
            "mariadb://$P,$R?",
            "mariadb:sequential://$P,$R?",
            "mariadb:sequential://$P,$Q?transactionReplay=true",
            "mariadb:loadbalance://$P,$Q?",
            "mariadb:failover://$P,$Q?",
            "mariadb:replication://$P,$R?",
            "mariadb:load-balance-read://$P,$R?");

    @AutoClose
    private static final MySqlPair SERVERS = MySqlPair.start();

    /** Each combination mostly waits for the grace of the fence. */
    @AutoClose("shutdownNow")
    private final ExecutorService threads = Executors.newFixedThreadPool(8);

    @TestFactory
    Stream<DynamicTest> theLateHolderStoresNothingAndThePoolStaysUsable() {
        AbortedHolder.createTables(SERVERS.urlAt(SERVERS.primaryPort()));
        List<DynamicTest> tests = new ArrayList<>();
        for (String form : URLS) {
            for (Way way : Way.values()) {
                for (Hang hang : Hang.values()) {
                    int account = tests.size();
                    var run = CompletableFuture.runAsync(
                            () -> AbortedHolder.check(url(form), account, way, hang), threads);
                    tests.add(dynamicTest(
                            form + " " + way + " " + hang,
                            () -> assertThat(run)
                                    .as(form + " " + way + " " + hang)
                                    .succeedsWithin(Duration.ofMinutes(3))));
                }
            }
        }
        return tests.stream();
    }

    private static String url(String form) {
        // MariaDB Connector/J 4.0 refuses the self-signed certificate of MySQL.
        String tls = form.startsWith("mariadb") ? "sslMode=disable&allowPublicKeyRetrieval=true&" : "";
        return "jdbc:"
                + form.replace("$P", "127.0.0.1:" + SERVERS.primaryPort())
                        .replace("$Q", "localhost:" + SERVERS.primaryPort())
                        .replace("$R", "127.0.0.1:" + SERVERS.replicaPort())
                        .replace("?", "/polylock?user=polylock&" + tls);
    }
}

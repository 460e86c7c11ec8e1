// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import io.polylock.spring.combinations.Bookkeeping.Observed;
import io.polylock.spring.combinations.Bookkeeping.Scenario;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** On a healthy system, an application gives the same results with the fence as without it. */
class FenceComparisonIT {

    @Test
    @Tag("gate")
    void onPostgreSql() {
        try (PostgresServer server = PostgresServer.start()) {
            compareOn(server.url() + "&options=-c%20synchronous_commit%3Doff");
        }
    }

    @Test
    @Tag("mysql")
    void onMySql() {
        try (MySqlServer server = MySqlServer.start("innodb-flush-log-at-trx-commit=0")) {
            compareOn(server.url());
        }
    }

    private static void compareOn(String url) {
        List<String> differences = new ArrayList<>();
        for (String access : List.of("jdbc=true", "jpa=true")) {
            Map<Scenario, Observed> without = run(url, access, "polylock.fence=false");
            Map<Scenario, Observed> with = run(url, access, "polylock.fence=true");
            assertThat(without.values()).extracting(Observed::balance).containsOnly(0L, (long) Bookkeeping.CALLERS);
            without.forEach((scenario, control) -> {
                Observed fenced = Objects.requireNonNull(with.get(scenario));
                if (!isAsGood(fenced, control)) {
                    differences.add(access + " " + scenario + ": " + fenced + " instead of " + control);
                }
            });
        }
        assertThat(differences.stream().limit(5))
                .as(differences.size() + " differences")
                .isEmpty();
    }

    private static boolean isAsGood(Observed fenced, Observed control) {
        return fenced.balance() == control.balance()
                && fenced.audits() == control.audits()
                && fenced.exceptions().equals(control.exceptions())
                && fenced.connections() <= control.connections()
                && fenced.warnings().equals(control.warnings());
    }

    private static Map<Scenario, Observed> run(String url, String access, String fence) {
        Map<Scenario, Observed> results = new LinkedHashMap<>();
        try (Bookkeeping application =
                new Bookkeeping("url=" + url, access, fence, "polylock.create-table=true", "polylock.wait-for=30s")) {
            scenarios().forEach(scenario -> results.put(scenario, application.run(scenario)));
        }
        return results;
    }

    private static Stream<Scenario> scenarios() {
        return Declaration.ALL.stream()
                .flatMap(declaration -> Stream.of(Bookkeeping.Before.values())
                        .flatMap(before -> Stream.of(Bookkeeping.Guard.values())
                                .flatMap(guard -> Stream.of(Bookkeeping.Ending.values())
                                        .map(ending -> new Scenario(declaration, before, guard, ending)))));
    }
}

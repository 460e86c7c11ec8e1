// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.PostgresServer;
import io.polylock.servers.PostgresServerOptions;
import io.polylock.servers.RedisServer;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The kit must reject each common mistake on a real store in every run, and must pass the correct designs. */
@Tag("search")
class MistakesIT {

    private static final int RUNS = 10;

    /** The rules mostly wait. */
    private static final int AT_A_TIME = Integer.getInteger("polylock.mistakes.threads", 8);

    private static RedisServer redis;
    private static PostgresServer postgres;

    @BeforeAll
    static void startServers() {
        redis = RedisServer.start();
        postgres = PostgresServer.start(PostgresServerOptions.DEFAULTS.with("max_connections=400"));
        PostgresSession.createTable(Design.SQL_ONE_STATEMENT, postgres.port());
    }

    @AfterAll
    static void stopServers() {
        redis.close();
        postgres.close();
    }

    @Test
    void aUrlIsEnoughToFailEachMistakeInEveryRun() throws Exception {
        List<Trial> results = run(
                Trial.repeated(RUNS, Design.mistakesForAUrl(Design.Store.REDIS, Design.Store.POSTGRESQL)),
                design -> byUrl(design, design.rule));

        assertThat(results).filteredOn(result -> !result.namesTheMistake()).isEmpty();
    }

    @Test
    void theHooksFailATableThatLosesItsRows() throws Exception {
        List<Trial> results = run(
                Trial.repeated(RUNS, List.of(Design.UNLOGGED_TABLE)),
                design -> new PlainHooks(design).run(design.rule));

        assertThat(results).filteredOn(result -> !result.namesTheMistake()).isEmpty();
    }

    @Test
    void theFirstFailureOfTheWholeKitNamesTheMistake() throws Exception {
        List<Trial> results = run(
                Design.mistakesForAUrl(Design.Store.REDIS, Design.Store.POSTGRESQL),
                design -> byUrl(design, KitRun.ALL_RULES));

        assertThat(results).filteredOn(result -> !result.namesTheMistake()).isEmpty();
    }

    @Test
    void aFailureNamesTheMessageThatCameLate() {
        assertThat(byUrl(Design.GET_THEN_DEL, "WAY-15").toString()).contains("message 2 (DEL) of a release");
        assertThat(byUrl(Design.SETNX_THEN_PEXPIRE, "WAY-16").toString()).contains("message 2 (PEXPIRE) of an acquire");
        assertThat(byUrl(Design.RELEASE_WITHOUT_FOR_UPDATE, "WAY-15").toString())
                .contains("message 2 (DELETE) of a release");
    }

    @Test
    void theRaceOfRenewalsIgnoresAWrongRelease() throws Exception {
        List<Design> designs = List.of(Design.GET_THEN_DEL, Design.DEL_WITHOUT_OWNER, Design.WATCH_AFTER_GET);

        assertThat(run(designs, design -> byUrl(design, "REN-8")))
                .allSatisfy(result -> assertThat(result.run().passed()).containsExactly("REN-8"));
    }

    @Test
    void eachCorrectDesignPassesWithAUrl() throws Exception {
        assertThat(run(
                        Design.correct(Design.Store.REDIS, Design.Store.POSTGRESQL),
                        design -> byUrl(design, KitRun.ALL_RULES)))
                .allSatisfy(result -> {
                    assertThat(result.run().failure()).isEmpty();
                    assertThat(result.run().passed()).contains("WAY-15", "WAY-16", "WAY-17", "FLT-7", "PRO-7");
                });
    }

    @Test
    void aBackendWithoutFencingPassesWithTheHooks() throws Exception {
        List<Design> designs = List.of(Design.REDIS_SCRIPTS, Design.SQL_ONE_STATEMENT);

        assertThat(run(designs, design -> new PlainHooks(design).run("(STO|WAY|FLT)-.*")))
                .allSatisfy(result -> {
                    assertThat(result.run().failure()).isEmpty();
                    assertThat(result.run().passed()).contains("STO-2", "STO-8", "STO-9", "WAY-15");
                });
    }

    private static KitRun byUrl(Design design, String rules) {
        return KitRun.of(design.urlAt(design.store == Design.Store.REDIS ? redis.port() : postgres.port()), rules);
    }

    private static List<Trial> run(List<Design> designs, Function<Design, KitRun> kit) throws Exception {
        return Trial.of(designs, AT_A_TIME, kit);
    }
}

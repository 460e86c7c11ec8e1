// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.jdbc.SharedReaderScenarios;
import io.polylock.servers.ServerProxy;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Readers share statements as exclusive locks do. */
@Tag("mysql")
class MySqlSharedReadersIT {

    @RegisterExtension
    static final Database DATABASE = new Database();

    @ParameterizedTest
    @ValueSource(strings = {"", "&useAffectedRows=true"})
    void readersOfOneLockEnterAndLeaveTogether(String options) {
        scenarios(options).readersOfOneLockEnterAndLeaveTogether();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "&useAffectedRows=true"})
    void readersAndWritersOfManyLocksShareStatements(String options) {
        scenarios(options).readersAndWritersOfManyLocksShareStatements();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "&useAffectedRows=true"})
    void aGroupLastsAsLongAsEachReaderThatItAdmits(String options) {
        scenarios(options).aGroupLastsAsLongAsEachReaderThatItAdmits();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "&useAffectedRows=true"})
    void aBatchRenewsEachReaderOfALock(String options) {
        scenarios(options).aBatchRenewsEachReaderOfALock();
    }

    @Test
    void aLockedRowFailsNoOtherReader() throws SQLException {
        Connection blocker = DATABASE.transaction("DO 1");
        scenarios("")
                .aLockedRowFailsNoOtherReader(
                        () -> MySqlReadLeasesIT.run(blocker, "SELECT 1 FROM polylock WHERE name = 'a' FOR UPDATE"));
    }

    @Test
    void batchesOfTwoClientsInOppositeOrdersSucceed() {
        scenarios("").batchesOfTwoClientsInOppositeOrdersSucceed(DATABASE.backend(""));

        assertThat(DATABASE.number("SELECT count FROM information_schema.INNODB_METRICS WHERE name = 'lock_deadlocks'"))
                .isZero();
    }

    @ParameterizedTest
    @MethodSource("io.polylock.jdbc.internal.mysql.MySqlSessionsIT#sessions")
    void theStatementsWorkInASession(String setting) throws SQLException {
        ServerProxy unused = DATABASE.closeLater(ServerProxy.to(DATABASE.server()));
        var scenarios = new SharedReaderScenarios(
                DATABASE.backend(DATABASE.pool("", setting)), unused, MySqlSharedReadersIT::entries);

        scenarios.aGroupLastsAsLongAsEachReaderThatItAdmits();
        DATABASE.execute("DELETE FROM polylock");
        scenarios.readersOfOneLockEnterAndLeaveTogether();
        DATABASE.execute("DELETE FROM polylock");
        scenarios.aBatchRenewsEachReaderOfALock();
    }

    private static SharedReaderScenarios scenarios(String options) {
        ServerProxy proxy = DATABASE.closeLater(ServerProxy.to(DATABASE.server()));
        return new SharedReaderScenarios(DATABASE.open(proxy.url() + options), proxy, MySqlSharedReadersIT::entries);
    }

    private static String entries(String name) {
        return DATABASE.row("SELECT readers FROM polylock WHERE name = '" + name + "'");
    }
}

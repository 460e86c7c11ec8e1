// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code polylock.fence} on each database, with JDBC and with JPA. */
class FencedTransactionsIT {

    @Test
    @Tag("gate")
    void onPostgreSql() throws SQLException {
        try (PostgresServer server = PostgresServer.start()) {
            check(server.url());
        }
    }

    @Test
    @Tag("mysql")
    void onMySql() throws SQLException {
        try (MySqlServer server = MySqlServer.start()) {
            check(server.url());
        }
    }

    private static void check(String url) throws SQLException {
        for (String access : List.of("jdbc=true", "jpa=true")) {
            try (RunningShop shop = new RunningShop(url, access)) {
                new FenceRefusals(shop).aRefusalAtTheBeginRunsNoWorkAndLeavesTheCallerIntact();
                new FenceRefusals(shop).aBusyRowEndsTheWait();
                new FencedInnerTransactions(shop).innerTransactionsUseTheRowOfTheirCaller();
                new FencedInnerTransactions(shop).anInnerTransactionRollsBackIfItsCallerHasLostTheRow();
                new FenceRefusals(shop).sharedLeasesAndReadOnlyTransactionsClaimNothing();
                new FencedInnerTransactions(shop).callbacksClaimAgain();
                new FencedInnerTransactions(shop).anInnerTransactionSendsNothingOnTheConnectionOfItsCaller();
                new FencedLosses(shop).aCommittedCallReturnsAlthoughItsLockIsGone();
                new FencedLosses(shop).aLossThatTheMethodCouldSeeIsThrown();
                new FencedLosses(shop).aHolderThatHangsLosesItsTransaction();
                new FencedLosses(shop).theTransactionOfACallerReportsTheLossThatHasAbortedIt();
                new FencedLosses(shop).aLossLeavesTheNextUserOfTheConnectionAlone();
                new FenceScope(shop).anUnfencedLockRefusesNoCaller();
                new FenceScope(shop).workWithoutAnAnnotationClaims();
                assertThat(shop.log.messages()).allMatch(message -> message.contains("Methods.unfenced"));
                new FenceScope(shop).aLockThatIsAlsoAcquiredByHandCausesAWarning();
                new FenceRefusals(shop).whatIsNotCoveredIsSaid();
            }
        }
        try (RunningShop shop = new RunningShop(url, "polylock.fence-table=order", "read-only-second=true")) {
            new FenceScope(shop).anotherTableAndAReadOnlyDatabase();
        }
        try (RunningShop shop = new RunningShop(url, "polylock.stale-data=fail")) {
            new FenceRefusals(shop).aLockInsideATransactionWithASnapshotWarnsBeforeAnyRefusal();
            new FenceRefusals(shop).aRepositoryThatWritesInItsOwnTransactionCausesAWarning();
            new FenceRefusals(shop).theWarningOfLockedCallsNamesItsCallerAndItsFirstLock();
            new FencedLosses(shop).aHolderThatHangsInAStatementLosesItsRow();
        }
        try (RunningShop shop = new RunningShop(url, "routing=true")) {
            new FenceScope(shop).aReadOnlyTargetOfARoutingDataSourceClaimsNothing();
        }
        try (RunningShop shop = new RunningShop(url, "lazy=true")) {
            new FenceScope(shop).aLazyDataSourceClaimsAtTheFirstStatement();
        }
        try (RunningShop shop = new RunningShop(url, "auto-commit=false")) {
            new FencedInnerTransactions(shop).aRollbackToASavepointLeavesNoCallWithoutItsRow();
        }
        try (RunningShop shop = new RunningShop(url, "jpa=true")) {
            new FencedOpenInView(shop).theEntitiesOfOpenInViewShowACommitForWhichTheClaimHasWaited();
            new FencedOpenInView(shop).entitiesFromUnderTheLockAreNotCompared();
            new FencedOpenInView(shop).aVersionFromUnderTheLockStillRefusesAnOutdatedWrite();
            new FencedLosses(shop).openInViewGetsANewConnectionAfterAnAbort();
        }
        try (RunningShop shop = new RunningShop(url, "auto-commit=false", "jpa=true")) {
            new FencedOpenInView(shop).theSnapshotOfOpenInViewLosesNoUpdate();
        }
    }
}

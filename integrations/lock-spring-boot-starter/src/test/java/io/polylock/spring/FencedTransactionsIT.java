// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** {@code polylock.fence} on each database, with JDBC and with JPA, and with each kind of data source. */
class FencedTransactionsIT {

    /** The checks of one application, and its settings. */
    private record Setup(Function<RunningShop, List<Executable>> checks, List<String> settings) {

        Setup(Function<RunningShop, List<Executable>> checks, String... settings) {
            this(checks, List.of(settings));
        }

        void checkOn(String url) {
            try (RunningShop shop = new RunningShop(url, settings.toArray(String[]::new))) {
                assertAll(settings.toString(), checks.apply(shop));
            }
        }
    }

    private static final List<Setup> SETUPS = List.of(
            new Setup(FencedTransactionsIT::ofPlainPool),
            new Setup(FencedTransactionsIT::ofPlainPool, "jpa=true"),
            new Setup(FencedTransactionsIT::ofOpenInView, "jpa=true"),
            new Setup(FencedTransactionsIT::ofSavepoints, "auto-commit=false"),
            new Setup(
                    shop -> List.of(new FencedOpenInView(shop)::theSnapshotOfOpenInViewLosesNoUpdate),
                    "auto-commit=false",
                    "jpa=true"),
            new Setup(FencedTransactionsIT::ofCopiedPool, "source=wrapper"),
            new Setup(FencedTransactionsIT::ofRouter, "source=router"),
            new Setup(FencedTransactionsIT::ofLazyRouter, "source=lazy-router"),
            new Setup(FencedTransactionsIT::ofOtherPool, "source=other-pool"),
            new Setup(FencedTransactionsIT::ofTenants, "tenants=provider"),
            new Setup(
                    shop -> with(ofSharedPool(shop), new FencedUpdates(shop)::aReadBesideASuspendedTransaction),
                    "source=other-pool",
                    "polylock.share-pool=true"),
            new Setup(FencedTransactionsIT::ofSharedPool, "tenants=provider", "polylock.share-pool=true"),
            new Setup(
                    shop -> List.of(new FenceScope(shop)::anotherTableAndAReadOnlyDatabase),
                    "polylock.fence-table=order",
                    "read-only-second=true"),
            new Setup(shop -> List.of(new FenceReports(shop)::aBusyRowEndsTheWait)),
            new Setup(shop -> List.of(new FenceReports(shop)::aMissingTable)),
            new Setup(shop -> List.of(new FenceReports(shop)::aTransactionThatOnlyReadsNeedsNoTable)),
            new Setup(shop -> List.of(new FenceReports(shop)::aCaughtErrorIsNoFailureOfTheFence), "jpa=true"),
            new Setup(shop -> List.of(new FenceReports(shop)::aLargerToken)),
            new Setup(shop -> List.of(new FenceReports(shop)::aRefusedCommit)),
            new Setup(shop -> List.of(new FenceReports(shop)::aFailedConfirmation)),
            new Setup(
                    shop -> List.of(new FenceReports(shop)::aDataSourceThatThrowsAnUncheckedException),
                    "source=failing"),
            new Setup(shop -> List.of(new FenceRefusals(shop)::aReadWithoutTheTableIsNeverWritten), "source=router"),
            new Setup(shop -> List.of(new FenceReports(shop)::aPoolWithoutConnections), "source=wrapper"));

    @Test
    @Tag("gate")
    void onPostgreSql() {
        try (PostgresServer server = PostgresServer.start()) {
            new JdbcTemplate(new DriverManagerDataSource(server.url())).execute("CREATE SCHEMA " + Tenant.NORTH);
            check(
                    server.url(),
                    Stream.concat(
                            SETUPS.stream(), Stream.of(new Setup(FencedTransactionsIT::ofTenants, "tenants=mapper"))));
        }
    }

    @Test
    @Tag("mysql")
    void onMySql() {
        try (MySqlServer server = MySqlServer.start()) {
            server.execute("CREATE DATABASE %s; GRANT ALL ON %<s.* TO polylock".formatted(Tenant.NORTH));
            check(server.url(), SETUPS.stream());
        }
    }

    private static void check(String url, Stream<Setup> setups) {
        assertAll(setups.map(setup -> () -> setup.checkOn(url)));
    }

    /** What every data source must do, because a thread needs no more connections than without the fence. */
    private static List<Executable> ofAnySource(RunningShop shop) {
        FencedUpdates updates = new FencedUpdates(shop);
        return List.of(
                updates::aMethodThatIsOneTransaction,
                updates::aLockThatSuspendsATransaction,
                new FencedPools(shop)::aNewTransactionNeedsOnlyOneFreeConnection,
                updates::anInnerTransaction,
                updates::aReadInOneTransactionAndAWriteInAnother,
                new FencedLosses(shop)::aHolderThatHangsAfterItsReadDelaysNobody,
                new FenceRefusals(shop)::aSnapshotIsRefusedBeforeTheMethod);
    }

    private static List<Executable> ofSharedPool(RunningShop shop) {
        FencedUpdates updates = new FencedUpdates(shop);
        return List.of(
                updates::aLockInsideARunningTransaction,
                updates::aLockBeforeTheFirstStatementOfASnapshot,
                updates::aReadInTheReadOnlyTransactionOfTheCaller);
    }

    private static List<Executable> ofCopiedPool(RunningShop shop) {
        return with(
                Stream.concat(ofAnySource(shop).stream(), ofSharedPool(shop).stream())
                        .toList(),
                new FencedUpdates(shop)::aReadOutsideATransaction,
                new FencedUpdates(shop)::aReadOnTheConnectionOfAScope,
                new FencedUpdates(shop)::aReadBesideASuspendedTransaction,
                new FencedPools(shop)::callersThatHoldAllConnectionsAreServed,
                () -> assertThat(shop.log.messages()).isEmpty());
    }

    private static List<Executable> ofPlainPool(RunningShop shop) {
        FencedInnerTransactions inner = new FencedInnerTransactions(shop);
        return with(
                ofCopiedPool(shop),
                inner::innerTransactionsNeitherWaitForTheirCallerNorGetItRefused,
                inner::theClaimOutlastsTheRollbackOfItsCall,
                inner::theCallerConfirmsAfterTheMethodHasEnded,
                inner::theTransactionsOfCallbacksConfirmToo,
                inner::anInnerTransactionSendsNothingOnTheConnectionOfItsCaller,
                new FenceRefusals(shop)::aRefusalAtTheBeginRunsNoWorkAndLeavesTheCallerIntact,
                new FenceScope(shop)::sharedAndUnfencedLocksClaimNothing,
                new FenceScope(shop)::anUnfencedLockRefusesNoCaller,
                () -> assertThat(shop.log.messages()).isEmpty(),
                new FencedLosses(shop)::aCommittedCallReturnsAlthoughItsLockIsGone,
                new FencedLosses(shop)::aLossThatTheMethodCouldSeeIsThrown,
                new FenceScope(shop)::aLockThatIsAlsoAcquiredByHandCausesAWarning,
                new FenceRefusals(shop)::theWarningOfLockedCallsNamesItsCallerAndItsFirstLock,
                new FenceRefusals(shop)::whatIsNotCoveredIsSaid);
    }

    private static List<Executable> ofOpenInView(RunningShop shop) {
        FencedOpenInView view = new FencedOpenInView(shop);
        return List.of(
                view::entitiesFromBeforeTheLockLoseNoUpdate,
                view::entitiesFromBeforeTheFirstTransactionLoseNoUpdate,
                view::entitiesShowACommitForWhichTheClaimHasWaited,
                view::requestsThatHoldAllConnectionsAreServed,
                view::aVersionFromUnderTheLockStillRefusesAnOutdatedWrite);
    }

    private static List<Executable> ofSavepoints(RunningShop shop) {
        return with(
                ofAnySource(shop),
                new FencedInnerTransactions(shop)::aFailureAfterASavepointLetsTheCallerCommit,
                new FencedInnerTransactions(shop)::theClaimOutlastsARollbackToASavepoint);
    }

    private static List<Executable> ofRouter(RunningShop shop) {
        return with(ofCopiedPool(shop), new FencedUpdates(shop)::aMethodThatSelectsItsTenantBeforeItsTransactions);
    }

    private static List<Executable> ofLazyRouter(RunningShop shop) {
        return with(
                ofRouter(shop),
                new FencedUpdates(shop)::aMethodThatSelectsItsTenant,
                new FenceScope(shop)::aLazyDataSourceClaimsAtTheFirstStatement);
    }

    private static List<Executable> ofOtherPool(RunningShop shop) {
        return with(
                ofAnySource(shop),
                new FencedUpdates(shop)::aReadOutsideATransaction,
                new FencedUpdates(shop)::aReadOnTheConnectionOfAScope,
                new FencedPools(shop)::aLockInsideATransactionIsRefusedBeforeItsWait,
                new FencedPools(shop)::aNewTransactionOfAnotherManagerIsRefused,
                new FenceScope(shop)::aReadOnlyConnectionClaimsNothing);
    }

    private static List<Executable> ofTenants(RunningShop shop) {
        return with(
                Stream.concat(ofAnySource(shop).stream(), ofOpenInView(shop).stream())
                        .toList(),
                new FencedPools(shop)::aLockInsideATransactionIsRefusedBeforeItsWait);
    }

    private static List<Executable> with(List<Executable> checks, Executable... further) {
        return Stream.concat(checks.stream(), Stream.of(further)).toList();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.servers.testing.StoredFormatScenario.assertAnHour;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockHolder;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;

/** What a {@link Locked} method does when it is called. */
class LockedTest {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final ConfigurableApplicationContext CONTEXT = Application.start(
            Shop.class, "polylock.url=memory:LockedTest", "polylock.wait-for=10s", "shop.patience=30ms");
    private static final LockManager MANAGER = CONTEXT.getBean(LockManager.class);

    private final Shop shop = CONTEXT.getBean(Shop.class);

    record Order(long id) {}

    record Box(Object content) {}

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @Import(Shop.Prefix.class)
    static class Shop {

        static class Prefix {
            public String get() {
                return "eu";
            }
        }

        private final AtomicInteger runs = new AtomicInteger();
        private final Shop self = this;

        public int getRuns() {
            return runs.get();
        }

        public String getRegion() {
            return "eu";
        }

        @Locked(value = "orders", key = "#id")
        public void pay(long id, Runnable body) {
            body.run();
        }

        @Locked(value = "orders", key = "#order.id")
        public Lease byProperty(@Nullable Order order) {
            return CurrentLease.get();
        }

        @Locked(value = "orders", key = "#p0")
        public Lease byPosition(@Nullable Object id) {
            return CurrentLease.get();
        }

        @Locked(value = "orders", key = "#root.target.region + ':' + #root.args[0]")
        public Lease byRoot(long id) {
            return CurrentLease.get();
        }

        @Locked(value = "orders", key = "@'io.polylock.spring.LockedTest$Shop$Prefix'.get() + '-' + #id")
        public Lease byBean(long id) {
            return CurrentLease.get();
        }

        @Locked(
                value = "orders-${shop.patience}",
                key = "'${shop.patience}:' + targetClass.simpleName + '.' + #root.methodName",
                maxHold = "${shop.none:}")
        public Lease byPlaceholder() {
            return CurrentLease.get();
        }

        @Locked(value = "orders", key = "'x' + #part + 'y'")
        public Lease byPart(@Nullable Object part) {
            return CurrentLease.get();
        }

        @Locked(value = "orders", key = "(#part ?: 'null') + ':' + T(java.lang.Boolean).parseBoolean(#part)")
        public Lease byOptionalPart(@Nullable String part) {
            return CurrentLease.get();
        }

        @Locked(value = "orders", key = "#orders.![id == 0 ? 'null' : #tenant + ':' + id]")
        public Lease byProjection(@Nullable String tenant, Order... orders) {
            return CurrentLease.get();
        }

        @Locked(value = "orders", key = "#id.hashCode()")
        public Lease byHash(Object id) {
            return CurrentLease.get();
        }

        @Locked(value = "accounts", key = "{#from, #to}")
        public void transfer(long from, long to, Runnable body) {
            body.run();
        }

        @Locked(value = "accounts", key = "#ids")
        public void closeAccounts(long[] ids, Runnable body) {
            body.run();
        }

        @Locked(value = "taken", waitFor = "${shop.patience}")
        public void patient() {
            runs.incrementAndGet();
        }

        @Locked(value = "taken", ifLocked = IfLocked.SKIP)
        public Object skipped() {
            return runs.incrementAndGet();
        }

        @Locked(value = "taken", ifLocked = IfLocked.SKIP)
        public Optional<Integer> skippedOptional() {
            return Optional.of(runs.incrementAndGet());
        }

        @Locked(value = "taken", ifLocked = IfLocked.SKIP)
        public CompletableFuture<Integer> skippedFuture() {
            return CompletableFuture.completedFuture(runs.incrementAndGet());
        }

        @Locked("report")
        Lease packagePrivate() {
            return CurrentLease.get();
        }

        @Locked("report")
        protected Lease protectedMethod() {
            return CurrentLease.get();
        }

        /** The start does not follow a field. */
        public Lease callsItself() {
            return self.packagePrivate();
        }

        @Locked("report")
        public <T> CompletableFuture<T> async(CompletableFuture<T> work) {
            return work;
        }

        @Locked("revocable")
        public void revocable(Runnable body) {
            body.run();
        }

        @Locked("revocable")
        public CompletableFuture<String> revocableAsync(CompletableFuture<String> work) {
            return work;
        }

        @Locked(value = "job", minHold = "1h")
        public void job() {}

        @Locked(value = "short job", minHold = "200ms")
        public void shortJob() {}

        @Locked(value = "short", ttl = "300ms")
        public void shortLease(Runnable body) {
            body.run();
        }
    }

    @AfterAll
    static void close() {
        CONTEXT.close();
    }

    private static boolean isFree(String lockName) {
        return Application.isFree(MANAGER, lockName);
    }

    @Test
    void holdsTheLockOfItsKeyDuringTheCall() {
        shop.pay(42, () -> {
            assertThat(isFree("orders/42")).isFalse();
            assertThat(isFree("orders/43")).isTrue();
            assertThat(CurrentLease.get().lockName()).isEqualTo("orders/42");
            assertThat(CurrentLease.get().fencingToken()).isPresent();
        });

        assertThat(isFree("orders/42")).isTrue();
    }

    @Test
    void readsKeysLikeThoseOfCacheable() {
        assertThat(shop.byProperty(new Order(7)).lockName()).isEqualTo("orders/7");
        assertThat(shop.byPosition("a-1").lockName()).isEqualTo("orders/a-1");
        assertThat(shop.byRoot(7).lockName()).isEqualTo("orders/eu:7");
        assertThat(shop.byBean(7).lockName()).isEqualTo("orders/eu-7");
    }

    @Test
    void resolvesPlaceholdersAndTheNamesOfTheMethod() {
        assertThat(shop.byPlaceholder().lockName()).isEqualTo("orders-30ms/30ms:Shop.byPlaceholder");
    }

    @Test
    void aByteArrayIsOneKey() {
        assertThat(shop.byPosition(new byte[] {1, -1}).lockName()).isEqualTo("orders/01ff");
    }

    @Test
    void keepsTheTextOfValuesThatAreTheSameInEachProcess() {
        for (Object value : List.of("jo.Doe@facade.example", new Box(new Order(1)), Optional.of(1), "null")) {
            assertThat(shop.byPosition(value).lockName()).isEqualTo("orders/" + value);
        }
        assertThat(shop.byPart(new Order(1)).lockName()).isEqualTo("orders/xOrder[id=1]y");
        assertThat(shop.byPart(new byte[] {1, 2}).lockName()).isEqualTo("orders/x1,2y");
        assertThat(shop.byOptionalPart(null).lockName()).isEqualTo("orders/null:false");
        assertThat(shop.byHash("a").lockName()).isEqualTo("orders/97");
    }

    @Test
    void refusesANullPart() {
        assertThat(shop.byProjection("annulled", new Order(1)).lockName()).isEqualTo("orders/annulled:1");
        assertThat(shop.byProjection(null, new Order(0)).lockName()).isEqualTo("orders/null");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> shop.byProjection(null, new Order(1)))
                .withMessageContaining("a part that is null");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> shop.byPart(null))
                .withMessageContaining("a part that is null");
    }

    @Test
    void refusesIdentityHashes() {
        Runnable lambda = () -> {};
        List<Runnable> calls = List.of(
                () -> shop.byPosition(new Box(new Shop.Prefix())),
                () -> shop.byPosition(new Box(new byte[1])),
                () -> shop.byPosition(new Box(new String[1])),
                () -> shop.byPosition(new Box(lambda)),
                () -> shop.byPosition(Optional.of(new Object())),
                () -> shop.byPosition(new Box(new long[][] {{1}})),
                () -> shop.byPart(new Shop.Prefix()),
                () -> shop.byHash(new Object()),
                () -> shop.byHash(IfLocked.SKIP));
        assertThat(calls)
                .allSatisfy(call -> assertThatIllegalArgumentException()
                        .isThrownBy(call::run)
                        .withMessageContaining("identity hash"));
    }

    @Test
    void refusesAKeyThatDoesNotIdentifyAnything() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> shop.byPosition(null))
                .withMessageContaining("\"#p0\" of @Locked on Shop.byPosition is null or blank");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> shop.byPosition(" "))
                .withMessageContaining("blank");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> shop.byPosition(new Object()))
                .withMessageContaining("has no toString method");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> shop.byPosition(List.of()))
                .withMessageContaining("is an empty list");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> shop.byProperty(null))
                .withMessageContaining("cannot be evaluated");
    }

    @Test
    void acquiresAllLocksOfAListTogether() {
        shop.transfer(2, 1, () -> {
            assertThat(isFree("accounts/1")).isFalse();
            assertThat(isFree("accounts/2")).isFalse();
            assertThat(CurrentLease.get("accounts/2").lockName()).isEqualTo("accounts/2");
            assertThatIllegalStateException().isThrownBy(CurrentLease::get).withMessageContaining("several locks");
            assertThatIllegalStateException()
                    .isThrownBy(() -> CurrentLease.get("accounts/3"))
                    .withMessageContaining("[accounts/1, accounts/2]");
        });
        shop.transfer(1, 1, () -> assertThat(CurrentLease.get().lockName()).isEqualTo("accounts/1"));
        shop.closeAccounts(
                new long[] {1, 2}, () -> assertThat(isFree("accounts/2")).isFalse());

        assertThat(isFree("accounts/1")).isTrue();
        assertThat(isFree("accounts/2")).isTrue();
    }

    @Test
    void aNestedCallUsesTheLocksOfItsThread() {
        shop.pay(
                1,
                () -> shop.pay(1, () -> assertThat(CurrentLease.get().isHeld()).isTrue()));
        shop.transfer(1, 2, () -> {
            shop.transfer(2, 3, () -> {
                assertThat(CurrentLease.get("accounts/2").isHeld()).isTrue();
                assertThat(CurrentLease.get("accounts/3").isHeld()).isTrue();
            });
            assertThat(isFree("accounts/2")).isFalse();
            assertThat(isFree("accounts/3")).isTrue();
        });

        assertThat(isFree("accounts/2")).isTrue();
    }

    @Test
    void doesNotRunWhileAnotherOwnerHoldsTheLock() throws Exception {
        int before = shop.getRuns();
        try (Lease other = MANAGER.lock("taken").acquire(PATIENCE)) {
            assertThatExceptionOfType(LockTimeoutException.class)
                    .isThrownBy(shop::patient)
                    .satisfies(failure -> assertThat(failure.waited()).isBetween(Duration.ofMillis(30), PATIENCE));
            // polylock.wait-for does not apply: the other owner would do the work, and then this call again
            assertThat(shop.skipped()).isNull();
            assertThat(shop.skippedOptional()).isEmpty();
            assertThat(shop.skippedFuture()).isCompletedWithValue(null);
            assertThat(other.isHeld()).isTrue();
        }
        assertThat(shop.getRuns()).isEqualTo(before);

        assertThat(shop.skipped()).isNotNull();
    }

    @Test
    void anInterruptEndsTheWaitAndStaysSet() throws Exception {
        try (Lease other = MANAGER.lock("orders/5").acquire(PATIENCE)) {
            Thread.currentThread().interrupt();
            assertThatExceptionOfType(CancellationException.class)
                    .isThrownBy(() -> shop.pay(5, () -> {}))
                    .withMessageContaining("Shop.pay did not run")
                    .withCauseInstanceOf(InterruptedException.class);
            assertThat(Thread.interrupted()).isTrue();
            assertThat(other.isHeld()).isTrue();
        } finally {
            var _ = Thread.interrupted();
        }
    }

    @Test
    void worksOnAllMethodsThatAProxyCanIntercept() {
        assertThat(shop.packagePrivate().lockName()).isEqualTo("report");
        assertThat(shop.protectedMethod().lockName()).isEqualTo("report");
    }

    @Test
    void aCallWithinTheClassIsNotLockedAndSaysSo() {
        assertThatIllegalStateException()
                .isThrownBy(shop::callsItself)
                .withMessageContaining("was it called from within its own class");
    }

    @Test
    void keepsTheLockUntilAFutureIsComplete() throws Exception {
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> result = shop.async(work);
        assertThat(isFree("report")).isFalse();
        assertThat(result).isNotDone();

        work.complete("done");
        assertThat(result.get(10, TimeUnit.SECONDS)).isEqualTo("done");
        assertThat(isFree("report")).isTrue();

        CompletableFuture<String> failed = shop.async(CompletableFuture.failedFuture(new IllegalStateException("no")));
        assertThatExceptionOfType(ExecutionException.class)
                .isThrownBy(() -> failed.get(10, TimeUnit.SECONDS))
                .havingRootCause()
                .withMessage("no");
        assertThat(isFree("report")).isTrue();
    }

    @Test
    void workKeepsItsLockAlthoughItsResultIsCancelled() {
        CompletableFuture<String> work = new CompletableFuture<>();
        assertThat(shop.async(work).cancel(true)).isTrue();

        assertThat(work).isNotDone();
        assertThat(isFree("report")).isFalse();
        work.complete("done");
        Eventually.until(PATIENCE, () -> isFree("report"));
    }

    @Test
    void aNestedFutureThatIsCompleteDoesNotHideALoss() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.revocable(() -> {
                    assertThat(shop.revocableAsync(CompletableFuture.completedFuture("done")))
                            .isNotNull();
                    assertThat(MANAGER.revoke("revocable")).isPresent();
                }));
    }

    @Test
    void aNestedFutureKeepsTheLockOfTheOuterCall() {
        CompletableFuture<String> work = new CompletableFuture<>();
        shop.revocable(() -> assertThat(shop.revocableAsync(work)).isNotDone());
        assertThat(isFree("revocable")).isFalse();

        work.complete("done");
        Eventually.until(PATIENCE, () -> isFree("revocable"));
    }

    @Test
    void aLostLockEndsTheCallWithAnException() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.revocable(() -> {
                    Application.lose(MANAGER, CurrentLease.get());
                    // a nested call must not rely on the lost lock
                    assertThatExceptionOfType(LeaseLostException.class)
                            .isThrownBy(() -> shop.revocable(() -> {}))
                            .satisfies(loss -> assertThat(loss.lockName()).isEqualTo("revocable"));
                }))
                .satisfies(loss -> assertThat(loss.lossCause()).isEqualTo(LossCause.REVOKED));

        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> result = shop.revocableAsync(work);
        assertThat(MANAGER.revoke("revocable")).isPresent();
        work.complete("done");
        assertThatExceptionOfType(CompletionException.class)
                .isThrownBy(result::join)
                .withCauseInstanceOf(LeaseLostException.class);
    }

    @Test
    @Tag("gate")
    void aRenewalFindsTheLossOfALock() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.shortLease(() -> {
                    Lease lease = CurrentLease.get();
                    assertThat(MANAGER.revoke("short")).isPresent();
                    Eventually.until(PATIENCE, () -> !lease.isHeld());
                }))
                .satisfies(loss -> assertThat(loss.lossCause()).isEqualTo(LossCause.REVOKED));
    }

    @Test
    void theLockIsFreeAfterItsMinimumHold() {
        shop.shortJob();
        Eventually.until(PATIENCE, () -> isFree("short job"));
    }

    @Test
    void theMinimumHoldOutlastsAShortCall() {
        shop.job();
        assertThat(isFree("job")).isFalse();
        assertAnHour(MANAGER.holder("job").flatMap(LockHolder::remaining).orElseThrow());
    }
}

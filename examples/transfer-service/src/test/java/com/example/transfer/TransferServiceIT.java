// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.transfer.TestDatabase.BlockedTable;
import io.polylock.Lease;
import io.polylock.servers.testing.Eventually;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Three processes of the application on one PostgreSQL server. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("tools")
class TransferServiceIT {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int CLIENTS = 200;
    private static final int PAIRS = 5;

    private static final List<ServiceProcess> PROCESSES = new ArrayList<>();
    private static final HangingBank BANK = new HangingBank();
    private static Optional<TestDatabase> started = Optional.empty();

    @BeforeAll
    static void start() throws Exception {
        started = Optional.of(new TestDatabase());
        startProcess();
        // The first process creates the tables.
        PROCESSES.get(0).awaitReady();
        startProcess();
        startProcess();
        PROCESSES.forEach(ServiceProcess::awaitReady);
        // The first transfer of a process loads classes while it holds its locks, for longer than other calls wait.
        for (ServiceProcess process : PROCESSES) {
            assertThat(await(process.post("/transfers", transfer(1, 2))).statusCode())
                    .isEqualTo(200);
        }
    }

    private static void startProcess() {
        PROCESSES.add(ServiceProcess.start(List.of(
                "spring.datasource.url=" + database().url(),
                // A test suspends the first process for longer than its TTL. The others have the default.
                "polylock.ttl=" + (PROCESSES.isEmpty() ? "10s" : "30s"),
                "bank.url=" + BANK.url(),
                // Only the second process may release locks. An empty value is the default.
                "management.endpoint.locks.access=" + (PROCESSES.size() == 1 ? "unrestricted" : ""),
                "nightly.cron=* * * * * *",
                "nightly.lock-at-least-for=0s",
                "nightly.lock-at-most-for=5s",
                "logging.file.name=target/process-" + (PROCESSES.size() + 1) + ".log")));
    }

    @AfterAll
    static void stop() {
        PROCESSES.forEach(ServiceProcess::close);
        started.ifPresent(TestDatabase::close);
        BANK.close();
    }

    @Test
    void aTransferThatIsSentTwiceRunsOnce() throws Exception {
        database().openAccount(11, 100);
        database().openAccount(12, 0);
        List<CompletableFuture<HttpResponse<String>>> answers = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            String transfer = transfer(11, 12);
            answers.add(PROCESSES.get(0).post("/transfers", transfer));
            answers.add(PROCESSES.get(1).post("/transfers", transfer));
        }
        for (CompletableFuture<HttpResponse<String>> answer : answers) {
            assertThat(await(answer).statusCode()).isEqualTo(200);
        }
        assertThat(balance(11)).isEqualTo(90);
        assertThat(balance(12)).isEqualTo(10);
    }

    @Test
    void anIdWithAnotherAmountIsRefused() throws Exception {
        database().openAccount(911, 100);
        database().openAccount(912, 0);
        String transfer = transfer(911, 912);

        assertThat(await(PROCESSES.get(0).post("/transfers", transfer)).statusCode())
                .isEqualTo(200);
        assertThat(await(PROCESSES.get(1).post("/transfers", transfer.replace("1}", "2}")))
                        .statusCode())
                .isEqualTo(422);
        assertThat(balance(912)).isEqualTo(1);
    }

    @Test
    void anIdOnOtherAccountsAtTheSameTimeRunsOnce() throws Exception {
        for (int account : List.of(921, 922, 931, 932)) {
            database().openAccount(account, 100);
        }

        for (int i = 0; i < 20; i++) {
            String transfer = transfer(921, 922);
            var one = PROCESSES.get(0).post("/transfers", transfer);
            var other = PROCESSES.get(1).post("/transfers", transfer.replace(": 92", ": 93"));
            assertThat(List.of(await(one).statusCode(), await(other).statusCode()))
                    .containsExactlyInAnyOrder(200, 422);
        }

        assertThat(balance(922) + balance(932)).isEqualTo(220);
    }

    @Test
    void concurrentTransfersLoseNoUpdate() throws Exception {
        for (int pair = 0; pair < PAIRS; pair++) {
            database().openAccount(100 + pair, 10_000);
            database().openAccount(200 + pair, 10_000);
        }
        List<Callable<Integer>> requests = IntStream.range(0, 2_000)
                .<Callable<Integer>>mapToObj(number -> () -> sendOneOfMany(number))
                .toList();
        ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);
        try {
            for (Future<Integer> status : clients.invokeAll(requests, 3 * LIMIT.toSeconds(), SECONDS)) {
                assertThat(status.get()).isEqualTo(200);
            }
        } finally {
            clients.shutdownNow();
        }
        for (int pair = 0; pair < PAIRS; pair++) {
            assertThat(balance(100 + pair)).isEqualTo(9_800);
            assertThat(balance(200 + pair)).isEqualTo(10_200);
        }
    }

    /**
     * Three of four transfers go in one direction. Those of the first process have a caller with a transaction. With 40 clients
     * for each lock a wait can time out, so the client sends its transfer again after status 409.
     */
    private static int sendOneOfMany(int number) throws Exception {
        ServiceProcess process = PROCESSES.get(number % PROCESSES.size());
        String path = number % PROCESSES.size() == 0 ? "/transfers/in-transaction" : "/transfers";
        int pair = number % PAIRS;
        String transfer = number % 4 == 0 ? transfer(200 + pair, 100 + pair) : transfer(100 + pair, 200 + pair);
        int status = 409;
        for (int attempt = 0; attempt < 10 && status == 409; attempt++) {
            status = await(process.post(path, transfer)).statusCode();
        }
        return status;
    }

    @Test
    void aLockedAccountIsAConflict() throws Exception {
        database().openAccount(31, 100);
        database().openAccount(32, 0);
        try (Lease lease = database().locks().lock("accounts/32").acquire(LIMIT)) {
            HttpResponse<String> answer = await(PROCESSES.get(0).post("/transfers", transfer(31, 32)));
            assertThat(answer.statusCode()).isEqualTo(409);
            assertThat(answer.headers().firstValueAsLong("Retry-After").orElseThrow())
                    .isBetween(1L, 31L);
            assertThat(lease.isHeld()).isTrue();
        }
    }

    @Test
    void anOperatorFindsAndFreesAHolderThatHangs() throws Exception {
        database().openAccount(81, 100);
        ServiceProcess hanging = PROCESSES.get(0);
        ServiceProcess other = PROCESSES.get(1);
        String id = UUID.randomUUID().toString();
        String payout = """
                {"id": "%s", "payer": 81, "amount": 10}""".formatted(id);
        var first = hanging.post("/payouts", payout);
        Eventually.until(LIMIT, () -> !BANK.keys.isEmpty());
        assertThat(await(other.post("/payouts", payout)).statusCode()).isEqualTo(409);

        String account = "\"name\":\"accounts/81\"";
        String heldForSeconds = "\"heldFor\":\"PT([5-9]|[1-9][0-9])";
        assertThat(await(other.get("/actuator/locks")).body())
                .containsPattern(account + ",\"holder\":\"[^\"]+:" + hanging.pid() + "\"," + heldForSeconds);
        assertThat(await(hanging.get("/actuator/locks?name=accounts/81")).body())
                .containsPattern(
                        account + ",\"permit\":1," + heldForSeconds + "[^}]+\"thread\":\"#[0-9]+ [^}]+http-nio");

        String release = "/actuator/locks?name=accounts/81&name=transfers/" + id + "&name=bank";
        assertThat(await(hanging.delete(release)).statusCode()).isEqualTo(405);
        assertThat(await(other.delete(release)).body()).contains(account, id, "\"name\":\"bank");
        assertThat(await(other.post("/payouts", payout)).statusCode()).isEqualTo(200);

        BANK.answerFirstPayment();
        assertThat(await(first).statusCode()).isIn(409, 500);
        assertThat(BANK.keys).containsExactly(id, id);
        assertThat(balance(81)).isEqualTo(90);
    }

    @Test
    void aProcessThatWasSuspendedTooLongRollsBack() throws Exception {
        database().openAccount(41, 100);
        database().openAccount(42, 0);
        ServiceProcess process = PROCESSES.get(0);
        CompletableFuture<HttpResponse<String>> answer;
        try (BlockedTable transfers = database().block("transfers")) {
            answer = process.post("/transfers", transfer(41, 42));
            transfers.awaitWriter();
            process.suspend();
            // The lock is free when the TTL of the suspended process has ended.
            database().locks().lock("accounts/41").acquire(LIMIT).close();
        } finally {
            process.resume();
        }
        assertThat(await(answer).statusCode()).isEqualTo(500);
        process.awaitLog("LeaseLostException");
        assertThat(balance(41)).isEqualTo(100);
        assertThat(balance(42)).isZero();
    }

    @Test
    void anImpossibleTransferChangesNothing() throws Exception {
        database().openAccount(61, 0);
        database().openAccount(62, 0);
        ServiceProcess process = PROCESSES.get(0);
        assertThat(await(process.post("/transfers", transfer(61, 62))).statusCode())
                .isEqualTo(422);
        assertThat(await(process.post("/transfers", transfer(62, 63))).statusCode())
                .isEqualTo(422);
        assertThat(await(process.post("/transfers", "{}")).statusCode()).isEqualTo(400);
        assertThat(balance(61)).isZero();
        assertThat(balance(62)).isZero();
    }

    @Test
    void theMetricsContainTheLocks() throws Exception {
        database().openAccount(51, 100);
        database().openAccount(52, 0);
        ServiceProcess process = PROCESSES.get(0);
        assertThat(await(process.post("/transfers", transfer(51, 52))).statusCode())
                .isEqualTo(200);
        // The manager reports its events with a delay.
        Eventually.until(
                LIMIT,
                () -> process.get("/actuator/metrics/polylock.acquire?tag=lock:accounts")
                                .join()
                                .statusCode()
                        == 200);
    }

    @Test
    void withoutItsStoreTheServiceSaysWhatToDo() throws Exception {
        List<String> properties =
                List.of("spring.datasource.url=" + database().url(), "polylock.url=mongodb://127.0.0.1/locks");
        try (ServiceProcess process = ServiceProcess.start(properties)) {
            assertThat(process.awaitEnd()).isEqualTo(1);
            assertThat(process.log()).contains("Description:", "add io.polylock:lock-mongodb", "Action:");
        }
    }

    @Test
    @Order(Integer.MAX_VALUE - 1) // ends a process
    void theJobOfAKilledProcessRunsElsewhere() throws Exception {
        try (BlockedTable balances = database().block("nightly_balances")) {
            balances.awaitWriter();
            ServiceProcess first = awaitProcessWithTheJob();
            first.kill();
            PROCESSES.remove(first);
            assertThat(awaitProcessWithTheJob()).isNotEqualTo(first);
        }
    }

    /** Waits until a process holds the lock of the nightly job. */
    private static ServiceProcess awaitProcessWithTheJob() {
        List<ServiceProcess> found = new ArrayList<>();
        Eventually.until(LIMIT, () -> {
            PROCESSES.stream()
                    .filter(process -> database().locksOf(process.pid()).contains("nightly-balances"))
                    .forEach(found::add);
            return !found.isEmpty();
        });
        return found.get(0);
    }

    @Test
    @Order(Integer.MAX_VALUE) // ends a process
    void aNormalShutdownLeavesNoLockAndNoError() throws Exception {
        database().openAccount(71, 100);
        database().openAccount(72, 0);
        try (ServiceProcess process = PROCESSES.remove(0)) {
            int before = process.log().length();
            CompletableFuture<HttpResponse<String>> answer;
            try (BlockedTable transfers = database().block("transfers")) {
                answer = process.post("/transfers", transfer(71, 72));
                transfers.awaitWriter();
                process.terminate();
                process.awaitLog("Commencing graceful shutdown");
            }
            assertThat(await(answer).statusCode()).isEqualTo(200);
            assertThat(process.awaitEnd()).isEqualTo(128 + 15);
            assertThat(process.log().substring(before)).doesNotContain("ERROR", "WARN", "Exception");
            assertThat(database().locksOf(process.pid())).isEmpty();
        }
    }

    /** A new transfer of one cent. */
    private static String transfer(long payer, long payee) {
        return """
                {"id": "%s", "payer": %d, "payee": %d, "amount": 1}""".formatted(UUID.randomUUID(), payer, payee);
    }

    /** The balance, as the process says that was started last. */
    private static long balance(long account) throws Exception {
        ServiceProcess process = PROCESSES.get(PROCESSES.size() - 1);
        return Long.parseLong(
                await(process.get("/accounts/" + account + "/balance")).body());
    }

    private static HttpResponse<String> await(CompletableFuture<HttpResponse<String>> answer) throws Exception {
        return answer.get(LIMIT.toSeconds(), SECONDS);
    }

    private static TestDatabase database() {
        return started.orElseThrow();
    }
}

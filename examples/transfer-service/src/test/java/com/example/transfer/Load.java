// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;

/** A client for each process that sends transfers between a few accounts all the time. */
final class Load implements AutoCloseable {

    private static final int PROGRESS = 10;
    private static final long LIMIT_SECONDS = 60;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Long> accounts;
    private final List<Client> clients;
    private volatile boolean running = true;

    private record Client(Semaphore confirmed, CompletableFuture<Void> end) {}

    /** The first half of the accounts only pays and the second only receives, so that two lost updates never cancel out. */
    Load(List<ServiceProcess> processes, List<Long> accounts, Calls calls) {
        this.accounts = accounts;
        clients = processes.stream().map(process -> start(process, calls)).toList();
    }

    private Client start(ServiceProcess process, Calls calls) {
        Semaphore confirmed = new Semaphore(0);
        Runnable sending = () -> {
            while (running) {
                if (calls.send(process, "/transfers", anyTransfer()).join() == 200) {
                    confirmed.release();
                }
            }
        };
        return new Client(confirmed, CompletableFuture.runAsync(sending, threads));
    }

    private Transfer anyTransfer() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        int half = accounts.size() / 2;
        return Calls.oneCent(accounts.get(random.nextInt(half)), accounts.get(half + random.nextInt(half)));
    }

    /** Waits until each process has confirmed some more transfers. */
    void awaitProgress() throws InterruptedException {
        clients.forEach(client -> client.confirmed().drainPermits());
        for (Client client : clients) {
            assertThat(client.confirmed().tryAcquire(PROGRESS, LIMIT_SECONDS, SECONDS))
                    .as("each process confirms transfers")
                    .isTrue();
        }
    }

    /** Waits for the last answers, and fails if a request has got none. */
    @Override
    public void close() {
        running = false;
        threads.shutdown();
        clients.forEach(client -> client.end().join());
    }
}

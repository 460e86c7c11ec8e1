// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Sends transfers, and records their answers. Each request has the timeout of {@link ServiceProcess}. Thread-safe. */
final class Calls {

    private static final int ATTEMPTS = 30;

    /** What the status of an answer tells the client. */
    enum Outcome {
        /** The transfer is stored. */
        CONFIRMED,
        /** Nothing was done. */
        REFUSED,
        /** The client does not know. */
        FAILED;

        static Outcome of(int status) {
            return switch (status) {
                case 200 -> CONFIRMED;
                case 409 -> REFUSED;
                case 500, 503 -> FAILED;
                default -> throw new AssertionError("unexpected status " + status);
            };
        }
    }

    private record Answer(UUID transfer, Outcome outcome) {}

    private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();

    /** A new transfer of one cent. */
    static Transfer oneCent(long payer, long payee) {
        return new Transfer(UUID.randomUUID(), payer, payee, 1);
    }

    /** Sends a transfer once. The result is the status of the answer. */
    CompletableFuture<Integer> send(ServiceProcess process, String path, Transfer transfer) {
        String json = """
                {"id": "%s", "payer": %s, "payee": %s, "amount": %s}""".formatted(transfer.id(), transfer.payer(), transfer.payee(), transfer.amount());
        return process.post(path, json).thenApply(response -> {
            answers.add(new Answer(transfer.id(), Outcome.of(response.statusCode())));
            return response.statusCode();
        });
    }

    /** Sends a transfer again and again until it is confirmed, as the README tells a client to do. */
    CompletableFuture<Integer> sendUntilConfirmed(ServiceProcess process, Transfer transfer) {
        CompletableFuture<Integer> last = send(process, "/transfers", transfer);
        for (int attempt = 1; attempt < ATTEMPTS; attempt++) {
            last = last.thenCompose(status ->
                    status == 200 ? CompletableFuture.completedFuture(status) : send(process, "/transfers", transfer));
        }
        return last;
    }

    /** Checks that each confirmed transfer is stored, and none that was only refused. */
    void assertAgreeWith(Set<UUID> stored) {
        Set<UUID> missing = new HashSet<>(with(Outcome.CONFIRMED));
        missing.removeAll(stored);
        assertThat(missing).as("confirmed but not stored").isEmpty();

        Set<UUID> unexpected = new HashSet<>(stored);
        with(Outcome.CONFIRMED).forEach(unexpected::remove);
        with(Outcome.FAILED).forEach(unexpected::remove);
        assertThat(unexpected).as("refused but stored").isEmpty();
    }

    /** The transfer of each call with this outcome. */
    List<UUID> with(Outcome outcome) {
        return answers.stream()
                .filter(answer -> answer.outcome() == outcome)
                .map(Answer::transfer)
                .toList();
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** A bank that answers its first payment only when the test says so. */
final class HangingBank implements AutoCloseable {

    /** The idempotency keys of all payments, in their order. */
    final List<String> keys = new CopyOnWriteArrayList<>();

    private final CompletableFuture<Boolean> goesOn = new CompletableFuture<>();
    private final HttpServer server;

    HangingBank() {
        try {
            server = HttpServer.create(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/payments", this::pay);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(Thread::startVirtualThread);
        server.start();
    }

    private void pay(HttpExchange payment) throws IOException {
        try (payment) {
            payment.getRequestBody().readAllBytes();
            keys.add(String.valueOf(payment.getRequestHeaders().getFirst("Idempotency-Key")));
            if (keys.size() == 1) {
                goesOn.orTimeout(2, TimeUnit.MINUTES).join();
            }
            payment.sendResponseHeaders(200, -1);
        }
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    void answerFirstPayment() {
        goesOn.complete(true);
    }

    @Override
    public void close() {
        answerFirstPayment();
        server.stop(0);
    }
}

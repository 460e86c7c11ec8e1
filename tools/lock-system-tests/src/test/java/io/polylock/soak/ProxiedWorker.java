// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.tck.FaultProxy;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A worker process, and its own proxy to each server. A killed process can be replaced. One thread causes the faults,
 * and another one may end the process.
 */
final class ProxiedWorker implements AutoCloseable {

    private final long seed;
    private final String url;
    private final List<FaultProxy> proxies;
    private final List<String> locks;
    private final Recorder recorder;
    private final AtomicInteger numbers;
    private SoakWorkerProcess worker;

    private ProxiedWorker(
            long seed,
            String url,
            List<FaultProxy> proxies,
            List<String> locks,
            Recorder recorder,
            AtomicInteger numbers) {
        this.seed = seed;
        this.url = url;
        this.proxies = proxies;
        this.locks = locks;
        this.recorder = recorder;
        this.numbers = numbers;
        this.worker = startWorker();
    }

    /**
     * Starts a process.
     *
     * @param numbers gives each process a new number
     */
    static ProxiedWorker open(
            SoakStore store, long seed, List<String> locks, Recorder recorder, AtomicInteger numbers) {
        List<FaultProxy> proxies = store.nodes().stream()
                .map(server -> FaultProxy.to("127.0.0.1", server.port()))
                .toList();
        String url = store.url() + poolOption(store.url());
        for (int i = 0; i < proxies.size(); i++) {
            url = url.replace(
                    ":" + store.nodes().get(i).port(), ":" + proxies.get(i).port());
        }
        return new ProxiedWorker(seed, url, proxies, locks, recorder, numbers);
    }

    private static String poolOption(String url) {
        String name = switch (url.substring(0, url.indexOf(':'))) {
            case "jdbc" -> "polylock.pool";
            case "mongodb" -> "maxPoolSize";
            default -> "pool";
        };
        String option = (url.contains("?") ? "&" : "?") + name + "=";
        return Optional.ofNullable(System.getProperty("polylock.soak.pool"))
                .map(option::concat)
                .orElse("");
    }

    private SoakWorkerProcess startWorker() {
        return SoakWorkerProcess.start(numbers.getAndIncrement(), seed, url, locks, recorder);
    }

    /** The proxy to a server. */
    FaultProxy proxy(int node) {
        return proxies.get(node);
    }

    /** Closes all connections of the process. */
    void disconnect() {
        proxies.forEach(FaultProxy::cut);
    }

    /** Returns whether the manager of the last process has got a lease, and so has seen a server. */
    synchronized boolean hasHadLease() {
        return worker.hasHadLease();
    }

    synchronized void suspend() {
        worker.pause();
    }

    synchronized void resume() {
        worker.resume();
    }

    synchronized void killWorker() {
        worker.requireAlive();
        worker.kill();
    }

    synchronized void replaceWorker() {
        worker = startWorker();
    }

    synchronized void askToEnd() {
        worker.askToEnd();
    }

    synchronized void awaitEnd() {
        worker.awaitEnd();
    }

    @Override
    public synchronized void close() {
        worker.kill();
        proxies.forEach(FaultProxy::close);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.tck.FaultProxy;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Causes the faults of a plan one after the other, until the soak test ends. Skips a restart while no server may lose its data. Used
 * by one thread.
 *
 * @param pastFaults gets each fault when it is over
 * @param end counted down when the soak test ends
 */
record FaultRunner(
        SoakStore store,
        List<ProxiedWorker> workers,
        NewManagers newManagers,
        Iterator<Fault> plan,
        List<PastFault> pastFaults,
        CountDownLatch end)
        implements Callable<Void> {

    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final Duration RESTORE_WITHIN = Duration.ofSeconds(3);
    private static final Set<Fault.Kind> RESTARTS = Set.of(Fault.Kind.RESTART, Fault.Kind.EMPTY_RESTART);

    @Override
    public Void call() throws InterruptedException {
        long lastRestart = System.nanoTime();
        Fault next = plan.next();
        while (!end.await(next.after().toMillis(), TimeUnit.MILLISECONDS)) {
            long from = System.nanoTime();
            if (happen(next)) {
                pastFaults.add(new PastFault(
                        next, from, System.nanoTime() + aftermath(next).toNanos()));
                lastRestart = RESTARTS.contains(next.kind()) ? from : lastRestart;
            } else if (System.nanoTime() - lastRestart > LIMIT.toNanos()) {
                throw new IllegalStateException("no server may be killed within " + LIMIT);
            }
            next = plan.next();
        }
        return null;
    }

    /** The next fault does not wait for the pause of the managers, so restarts in a row could otherwise look like a standstill. */
    private static Duration aftermath(Fault fault) {
        return fault.kind() == Fault.Kind.EMPTY_RESTART ? RESTORE_WITHIN : Duration.ZERO;
    }

    /** Returns false if the fault is skipped. */
    private boolean happen(Fault fault) throws InterruptedException {
        ServerControl server = store.nodes().get(fault.node());
        ProxiedWorker worker = workers.get(fault.worker());
        FaultProxy proxy = worker.proxy(fault.node());
        switch (fault.kind()) {
            case PAUSE, LONG_PAUSE -> during(fault, server.pause(), server.resume());
            case RESTART -> {
                if (!store.mayForget().getAsBoolean()) {
                    return false;
                }
                during(fault, server.kill(), server.restart());
            }
            case EMPTY_RESTART -> {
                if (!newManagers.killIfKnown(server, workers)) {
                    return false;
                }
                during(fault, () -> {}, server.restart());
            }
            case FAILOVER -> during(fault, server.failOver(), () -> {});
            case DISCONNECT -> during(fault, worker::disconnect, () -> {});
            case CUT_REPLY -> during(fault, proxy::cutNextReply, proxy::heal);
            case LOST_REPLY -> during(fault, proxy::loseNextReply, proxy::heal);
            case LATE_REQUEST -> during(fault, proxy::holdNextRequest, proxy::heal);
            case LATE_REPLY -> during(fault, proxy::holdNextReply, proxy::heal);
            case SUSPENSION -> during(fault, worker::suspend, worker::resume);
            case DEATH -> {
                during(fault, worker::killWorker, () -> {});
                newManagers.replace(worker);
            }
        }
        return true;
    }

    private void during(Fault fault, Runnable begin, Runnable over) throws InterruptedException {
        begin.run();
        try {
            var _ = end.await(fault.length().toMillis(), TimeUnit.MILLISECONDS);
        } finally {
            over.run();
        }
    }
}

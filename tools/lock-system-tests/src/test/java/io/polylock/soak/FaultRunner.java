// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.tck.FaultProxy;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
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
        Iterator<Fault> plan,
        List<PastFault> pastFaults,
        CountDownLatch end)
        implements Callable<Void> {

    private static final Duration LIMIT = Duration.ofMinutes(3);

    @Override
    public Void call() throws InterruptedException {
        long lastRestart = System.nanoTime();
        Fault next = plan.next();
        while (!end.await(next.after().toMillis(), TimeUnit.MILLISECONDS)) {
            boolean isRestart = next.kind() == Fault.Kind.RESTART;
            if (!isRestart || store.mayForget().getAsBoolean()) {
                long from = System.nanoTime();
                happen(next);
                pastFaults.add(new PastFault(next, from, System.nanoTime()));
                lastRestart = isRestart ? from : lastRestart;
            } else if (System.nanoTime() - lastRestart > LIMIT.toNanos()) {
                throw new IllegalStateException("no server may be killed within " + LIMIT);
            }
            next = plan.next();
        }
        return null;
    }

    private void happen(Fault fault) throws InterruptedException {
        ServerControl server = store.nodes().get(fault.node());
        ProxiedWorker worker = workers.get(fault.worker());
        FaultProxy proxy = worker.proxy(fault.node());
        switch (fault.kind()) {
            case PAUSE, LONG_PAUSE -> during(fault, server.pause(), server.resume());
            case RESTART -> during(fault, server.kill(), server.restart());
            case DISCONNECT -> during(fault, worker::disconnect, () -> {});
            case CUT_REPLY -> during(fault, proxy::cutNextReply, proxy::heal);
            case LOST_REPLY -> during(fault, proxy::loseNextReply, proxy::heal);
            case LATE_REQUEST -> during(fault, proxy::holdNextRequest, proxy::heal);
            case LATE_REPLY -> during(fault, proxy::holdNextReply, proxy::heal);
            case SUSPENSION -> during(fault, worker::suspend, worker::resume);
            case DEATH -> during(fault, worker::killWorker, worker::replaceWorker);
        }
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

// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.DistributedLock;
import io.polylock.Leadership;
import io.polylock.Lease;
import io.polylock.LockException;
import io.polylock.LockManager;
import io.polylock.LockTask;
import io.polylock.ManagerOptions;
import io.polylock.operations.Defect;
import io.polylock.operations.DefectiveBackend;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/**
 * A process whose threads compete for permits, and which stands for election. It prints each lease whenever its holder has learned
 * something about it. The first line of its input is the URL of the store. The next line closes the manager, and the end of the
 * input ends the process, so that it cannot outlive the test.
 */
final class PermitWorker {

    static final String LIMITED = "limited";
    static final String LEADER = "leader";
    static final int PERMITS = 3;

    private static final int THREADS = 3;
    private static final Duration STEP = Duration.ofMillis(20);

    private PermitWorker() {}

    /** Takes the seed, and the defect of the backend. */
    public static void main(String[] arguments) throws IOException {
        Random random = new Random(Long.parseLong(arguments[0]));
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        Defect defect = Defect.valueOf(arguments[1]);
        LockBackend backend = LockBackend.open(BackendUrl.parse(in.readLine()));
        try (LockManager manager = LockManager.of(
                defect == Defect.NONE ? backend : new DefectiveBackend(backend, () -> defect),
                ManagerOptions.DEFAULTS.withAnswerWithin(SoakClient.TTL))) {
            Leadership _ = manager.lock(LEADER).withTtl(SoakClient.TTL).lead(lease -> work(lease, random.nextInt(150)));
            DistributedLock limited =
                    manager.lock(LIMITED).withTtl(SoakClient.TTL).withPermits(PERMITS);
            for (int i = 0; i < THREADS; i++) {
                Thread caller = new Thread(() -> compete(limited, random));
                caller.setDaemon(true);
                caller.start();
            }
            String ignored = in.readLine();
        }
    }

    private static void compete(DistributedLock limited, Random random) {
        while (true) {
            try {
                Duration wait = Duration.ofMillis(random.nextInt(4) * 200L);
                int steps = random.nextInt(40) == 0 ? 80 : random.nextInt(3);
                limited.run(wait, (LockTask<RuntimeException>) lease -> work(lease, steps));
            } catch (LockException expected) {
                LockSupport.parkNanos(STEP.toNanos());
            } catch (InterruptedException | IllegalStateException closed) {
                return;
            }
        }
    }

    private static void work(Lease lease, int steps) {
        long start = System.nanoTime();
        long validUntil = start;
        for (int step = 0; step <= steps && !Thread.currentThread().isInterrupted(); step++) {
            long now = System.nanoTime();
            Duration remaining = lease.remaining();
            if (remaining.isZero()) {
                break;
            }
            validUntil = now + remaining.toNanos();
            print(lease, start, validUntil);
            LockSupport.parkNanos(STEP.toNanos());
        }
        print(lease, start, Math.min(validUntil, System.nanoTime()));
    }

    private static void print(Lease lease, long start, long until) {
        System.out.println(lease.lockName() + " " + lease.permit() + " "
                + lease.fencingToken().orElseThrow() + " " + start + " " + until);
    }
}

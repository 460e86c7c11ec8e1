// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.bench.LockClient.HeldLock;
import io.polylock.spi.Deadline;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.redisson.RedissonMultiLock;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;

/**
 * The two ways to take several locks with Redisson.
 *
 * @param grouping turns the locks of a call into those that are taken one inside the other
 */
record RedissonAccounts(RedissonClient client, UnaryOperator<List<RLock>> grouping)
        implements LockClient, PopularAccounts.Caller {

    static LockClient nested(String url) {
        return new RedissonAccounts(RedissonLockClient.client(url), UnaryOperator.identity());
    }

    static LockClient multi(String url) {
        return new RedissonAccounts(
                RedissonLockClient.client(url),
                locks -> locks.size() == 1 ? locks : List.of(new RedissonMultiLock(locks.toArray(RLock[]::new))));
    }

    @Override
    public HeldLock acquire(String name) {
        RLock lock = client.getLock(name);
        lock.lock();
        return lock::unlock;
    }

    @Override
    public void runWithAll(List<String> names, Runnable work) throws InterruptedException {
        runInside(
                grouping.apply(names.stream().map(client::getLock).toList()), Deadline.in(PopularAccounts.WAIT), work);
    }

    private static void runInside(List<RLock> locks, Deadline deadline, Runnable work) throws InterruptedException {
        if (locks.isEmpty()) {
            work.run();
        } else if (locks.getFirst().tryLock(deadline.remainingMillis(), TimeUnit.MILLISECONDS)) {
            try {
                runInside(locks.subList(1, locks.size()), deadline, work);
            } finally {
                locks.getFirst().unlock();
            }
        }
    }

    @Override
    public void close() {
        RedissonLockClient.shutDown(client);
    }
}

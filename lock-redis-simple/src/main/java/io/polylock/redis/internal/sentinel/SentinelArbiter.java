// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.sentinel;

import io.polylock.redissupport.internal.master.Arbiter;
import io.polylock.redissupport.internal.master.Majority;
import io.polylock.redissupport.internal.master.Master;
import io.polylock.redissupport.internal.master.SentinelView;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Asks the sentinels of a URL whether they still back a master. Thread-safe. */
public final class SentinelArbiter implements Arbiter {

    private final BackendThreads threads;
    private final List<SentinelClient> sentinels;
    private final BiFunction<Host, Deadline, String> info;

    /**
     * Connects to nothing yet.
     *
     * @param sentinels are closed with the arbiter
     * @param info returns the answer of a server to {@code INFO replication}
     */
    public SentinelArbiter(
            BackendThreads threads, List<SentinelClient> sentinels, BiFunction<Host, Deadline, String> info) {
        this.info = info;
        this.threads = threads;
        this.sentinels = List.copyOf(sentinels);
    }

    @Override
    public boolean confirms(Master master, Deadline deadline) {
        List<CompletableFuture<SentinelView>> questions = sentinels.stream()
                .map(sentinel -> CompletableFuture.supplyAsync(() -> sentinel.view(deadline), threads.pool("arbiter")))
                .toList();
        int asked = questions.size();
        return SentinelView.confirm(
                master,
                Majority.answers(threads, questions, asked / 2 + 1, Majority.deadlineFor(master, deadline)),
                asked,
                server -> info.apply(server, deadline));
    }

    @Override
    public boolean replacesMasters() {
        return true;
    }

    @Override
    public void close() {
        sentinels.forEach(SentinelClient::close);
    }
}

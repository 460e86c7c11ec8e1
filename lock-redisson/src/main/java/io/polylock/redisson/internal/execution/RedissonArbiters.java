// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException.Outcome;
import io.polylock.redisson.internal.client.RedissonErrors;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.client.TopologyQueries;
import io.polylock.redisson.internal.client.TopologyQueries.NodeAnswer;
import io.polylock.redisson.internal.client.TopologyQueries.SentinelAnswer;
import io.polylock.redissupport.internal.OneTimeLog;
import io.polylock.redissupport.internal.master.Arbiter;
import io.polylock.redissupport.internal.master.Majority;
import io.polylock.redissupport.internal.master.Master;
import io.polylock.redissupport.internal.master.SentinelView;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/** Creates the {@link Arbiter} for the topology of a client. Thread-safe. */
public final class RedissonArbiters {

    private final RedissonInternals internals;
    private final TopologyQueries queries;
    private final BackendThreads threads;
    private final String serverName;
    private final OneTimeLog log = new OneTimeLog();

    public RedissonArbiters(
            RedissonInternals internals, TopologyQueries queries, BackendThreads threads, String serverName) {
        this.internals = internals;
        this.queries = queries;
        this.threads = threads;
        this.serverName = serverName;
    }

    /** @param address that of a master of a cluster; other topologies have only one master */
    Arbiter of(String address) {
        if (!internals.checksReplicas()) {
            return Arbiter.NONE;
        }
        if (internals.isCluster()) {
            return (master, deadline) -> clusterConfirms(master, address, deadline);
        }
        return internals.hasSentinels()
                ? this::sentinelsConfirm
                : Arbiter.ofAddress(deadline -> threads.await(queries.askAddress(), threads.remaining(deadline))
                        .orElse(""));
    }

    private boolean sentinelsConfirm(Master master, Deadline deadline) {
        List<CompletableFuture<SentinelAnswer>> questions = queries.askSentinels();
        Map<InetSocketAddress, SentinelView> views = new HashMap<>();
        Majority.answers(threads, questions, questions.size() / 2 + 1, deadline)
                .forEach(answer -> views.put(answer.sentinel(), answer.view()));
        return views.isEmpty()
                ? isForbidden(questions)
                : SentinelView.confirm(master, List.copyOf(views.values()), questions.size());
    }

    /** Redisson does not need the command, so a user of the sentinels may lack the permission for it. */
    private boolean isForbidden(List<CompletableFuture<SentinelAnswer>> questions) {
        boolean forbidden = questions.stream()
                .anyMatch(question -> question.state() == Future.State.FAILED
                        && RedissonErrors.of(serverName, question.exceptionNow())
                                        .outcome()
                                == Outcome.REFUSED);
        if (forbidden) {
            log.warn("after a failover, the old master of " + serverName
                    + " may grant locks until Redisson's next scan: the"
                    + " sentinels do not permit the command SENTINEL MASTER; permit it");
        }
        return forbidden;
    }

    /** Most masters, the one in question included, must list it as a master with slots. */
    private boolean clusterConfirms(Master master, String address, Deadline deadline) {
        List<CompletableFuture<NodeAnswer>> questions = queries.askMastersOfCluster();
        List<CompletableFuture<String>> ownName = questions.stream()
                .map(question -> question.thenApply(answer -> Optional.of(answer)
                        .filter(own -> master.isAnonymous()
                                ? own.address().equals(address)
                                : own.id().equals(master.id()))
                        .flatMap(own -> own.nodes()
                                .lines()
                                .filter(line -> line.contains("myself"))
                                .findFirst())
                        .orElseThrow()
                        .split(" ", 2)[0]))
                .toList();
        int needed = questions.size() / 2 + 1;
        return Majority.answers(threads, ownName, 1, deadline).stream()
                .anyMatch(name -> Majority.answers(threads, questions, needed, deadline).stream()
                                .filter(answer ->
                                        answer.nodes().lines().anyMatch(line -> isMasterWithSlots(line, name)))
                                .count()
                        >= needed);
    }

    /** A line has the name, the address, the flags, five further fields and the slots. */
    private static boolean isMasterWithSlots(String line, String name) {
        String[] fields = line.split(" ", 9);
        return fields.length == 9 && fields[0].equals(name) && fields[2].matches("(myself,)?master(,nofailover)?");
    }
}

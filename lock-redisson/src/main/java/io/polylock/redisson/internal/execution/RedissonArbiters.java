// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException.Outcome;
import io.polylock.redisson.internal.client.ClusterView;
import io.polylock.redisson.internal.client.RedissonErrors;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.client.TopologyQueries;
import io.polylock.redisson.internal.client.TopologyQueries.NodeAnswer;
import io.polylock.redisson.internal.client.TopologyQueries.SentinelAnswer;
import io.polylock.redissupport.internal.OneTimeLog;
import io.polylock.redissupport.internal.ReplyValues;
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
final class RedissonArbiters {

    /** Without a cluster, all keys have the same master. */
    private static final String ANY_KEY = "";

    private final RedissonInternals internals;
    private final TopologyQueries queries;
    private final BackendThreads threads;
    private final ScriptExecutor executor;
    private final OneTimeLog log = new OneTimeLog();

    RedissonArbiters(
            RedissonInternals internals, TopologyQueries queries, BackendThreads threads, ScriptExecutor executor) {
        this.internals = internals;
        this.queries = queries;
        this.threads = threads;
        this.executor = executor;
    }

    /** @param address that of a master of a cluster; other topologies have only one master */
    Arbiter of(String address) {
        if (!internals.checksReplicas()) {
            return Arbiter.NONE;
        }
        if (internals.isCluster()) {
            return (master, deadline) -> clusterConfirms(master, address, deadline);
        }
        return internals.hasSentinels() ? new Sentinels() : this::addressConfirms;
    }

    /**
     * Closes the idle connections only if new ones lead to another server. Without an answer they may be the only ones that work, and the
     * application shares them.
     */
    private boolean addressConfirms(Master master, Deadline deadline) {
        if (master.isAnonymous()) {
            // A new connection shows nothing, so a replica is missing only when Redisson has lost it too.
            return internals.knownReplicas(ANY_KEY) == 0;
        }
        return leadsTo(master, ANY_KEY, deadline);
    }

    /** Returns whether a new connection for a key leads to a master, and closes the idle connections if not. */
    boolean leadsTo(Master master, String key, Deadline deadline) {
        boolean confirms = Arbiter.ofAddress(end -> ReplyValues.text(executor.await(queries.askMaster(key), end)))
                .confirms(master, deadline);
        if (!confirms) {
            executor.reconnect(key, deadline);
        }
        return confirms;
    }

    private final class Sentinels implements Arbiter {

        @Override
        public boolean replacesMasters() {
            return true;
        }

        @Override
        public boolean confirms(Master master, Deadline deadline) {
            List<CompletableFuture<SentinelAnswer>> questions = queries.askSentinels();
            Map<InetSocketAddress, SentinelView> views = new HashMap<>();
            Majority.answers(threads, questions, questions.size() / 2 + 1, deadline)
                    .forEach(answer -> views.put(answer.sentinel(), answer.view()));
            return views.isEmpty()
                    ? isForbidden(questions)
                    : SentinelView.confirm(
                            master,
                            List.copyOf(views.values()),
                            questions.size(),
                            server -> ReplyValues.text(executor.await(queries.askServerOfSentinels(server), deadline)));
        }
    }

    /** Redisson does not need the command, so a user of the sentinels may lack the permission for it. */
    private boolean isForbidden(List<CompletableFuture<SentinelAnswer>> questions) {
        boolean forbidden = questions.stream()
                .anyMatch(question -> question.state() == Future.State.FAILED
                        && RedissonErrors.of(executor.serverName(), question.exceptionNow())
                                        .outcome()
                                == Outcome.REFUSED);
        if (forbidden) {
            log.warn("after a failover, the old master of " + executor.serverName()
                    + " may grant locks until Redisson's next scan: the"
                    + " sentinels do not permit the command SENTINEL MASTER; permit it");
        }
        return forbidden;
    }

    /**
     * Most masters, the one in question included, must list it as a master with slots. That master says how many there are, because
     * Redisson lacks those that it has not reached.
     */
    private boolean clusterConfirms(Master master, String address, Deadline deadline) {
        List<CompletableFuture<NodeAnswer>> questions = queries.askMastersOfCluster();
        List<CompletableFuture<ClusterView>> own = questions.stream()
                .map(question -> question.thenApply(answer -> Optional.of(answer)
                        .filter(each -> master.isAnonymous()
                                ? each.address().equals(address)
                                : each.id().equals(master.id()))
                        .map(NodeAnswer::view)
                        .filter(ClusterView::isOfMaster)
                        .orElseThrow()))
                .toList();
        return Majority.answers(threads, own, 1, deadline).stream()
                .anyMatch(
                        view -> view.isBackedBy(Majority.answers(threads, questions, view.majority(), deadline).stream()
                                .map(NodeAnswer::view)
                                .toList()));
    }
}

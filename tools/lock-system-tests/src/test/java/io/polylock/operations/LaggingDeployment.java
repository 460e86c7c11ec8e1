// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.DatabasePair;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;

/** A database primary whose synchronous replica can acknowledge late. */
final class LaggingDeployment implements Deployment {

    /** Twice the default timeout of a request. */
    static final Duration LAG = Duration.ofSeconds(4);

    /** Longer than the TTL, so that only renewals which were answered late can keep a lease. */
    static final Duration LENGTH = Traffic.USUAL.ttl().plusSeconds(5);

    private final List<DelayedLink> links = new ArrayList<>();
    private final DatabasePair pair;
    private final String url;

    LaggingDeployment(Function<IntUnaryOperator, DatabasePair> routedPair, Function<DatabasePair, String> address) {
        this.pair = routedPair.apply(this::link);
        this.url = address.apply(pair);
        DatabaseDeployment.createTable(url);
    }

    private int link(int primaryPort) {
        DelayedLink link = new DelayedLink(primaryPort, Duration.ZERO);
        links.add(link);
        return link.port();
    }

    /** Every commit succeeds, but only after the timeout of its request. */
    void lag(Trial trial, Duration length) {
        links.forEach(link -> link.delayBy(LAG));
        trial.openClient();
        Trial.take(length);
        links.forEach(DelayedLink::endDelay);
    }

    @Override
    public String url() {
        return url;
    }

    @Override
    public int clientConnections() {
        return pair.clientSessions();
    }

    @Override
    public void close() {
        try (pair) {
            links.forEach(DelayedLink::close);
        }
    }
}

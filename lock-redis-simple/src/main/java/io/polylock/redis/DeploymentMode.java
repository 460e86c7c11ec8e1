// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import java.util.Locale;
import redis.clients.jedis.Protocol;

/** The kinds of Redis deployment. */
enum DeploymentMode {
    /** One server. */
    SINGLE_SERVER,
    /** A master with replicas. A URL names the sentinels, which know the current master. */
    SENTINEL,
    /** A cluster. A URL names some of its nodes, which know the other ones. */
    CLUSTER;

    /** The end of the URL scheme, after {@code redis}. */
    String suffix() {
        return this == SINGLE_SERVER ? "" : "+" + name().toLowerCase(Locale.ROOT);
    }

    /** The port of a host without a port in the URL. */
    int defaultPort() {
        return this == SENTINEL ? Protocol.DEFAULT_SENTINEL_PORT : Protocol.DEFAULT_PORT;
    }

    /** The deployment that a URL scheme stands for. */
    static DeploymentMode of(String scheme) {
        if (scheme.endsWith(SENTINEL.suffix())) {
            return SENTINEL;
        }
        return scheme.endsWith(CLUSTER.suffix()) ? CLUSTER : SINGLE_SERVER;
    }
}

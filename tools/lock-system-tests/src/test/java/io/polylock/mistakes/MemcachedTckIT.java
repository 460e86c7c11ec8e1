// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.servers.LocalServer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** The kit accepts a safe backend on memcached, whose keys are hashes, from its URL and its lag. */
@Tag("search")
class MemcachedTckIT extends PlainTck {

    @AutoClose
    private static LocalServer memcached;

    @BeforeAll
    static void start() {
        memcached = CoarseStores.memcached();
    }

    @Override
    protected String storeUrl() {
        return Design.MEMCACHED_CAS.urlAt(memcached.port());
    }
}

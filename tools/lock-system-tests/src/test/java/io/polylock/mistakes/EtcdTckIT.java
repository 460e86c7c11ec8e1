// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.servers.LocalServer;
import io.polylock.tck.FaultInjector;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** The kit accepts a safe backend on the leases of etcd. {@link PlainTck} states its lag and its tokens. */
@Tag("search")
class EtcdTckIT extends PlainTck {

    @AutoClose
    private static LocalServer etcd;

    @BeforeAll
    static void start() {
        etcd = CoarseStores.etcd();
    }

    @Override
    protected String storeUrl() {
        return Design.ETCD_LEASES.urlAt(etcd.port());
    }

    @Override
    protected boolean restartExtendsTtls() {
        return true;
    }

    @Override
    protected FaultInjector faults() {
        return etcd;
    }
}

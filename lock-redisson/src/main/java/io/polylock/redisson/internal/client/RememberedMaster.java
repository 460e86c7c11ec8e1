// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import io.polylock.redissupport.internal.OneTimeLog;
import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicReference;
import org.redisson.connection.ConnectionManager;
import org.redisson.connection.SentinelConnectionManager;

/**
 * The master that a lazy client keeps from a failed first connection. Redisson asks the sentinels only in its first attempt, so a
 * client that starts while the master is down would try that server for ever.
 */
final class RememberedMaster {

    private static final OneTimeLog LOG = new OneTimeLog();

    private RememberedMaster() {}

    /**
     * Makes the next attempt ask the sentinels again. Does nothing in other topologies.
     *
     * @param failure the failure of the last attempt, which also reports it if Redisson has no such field
     */
    static void forget(ConnectionManager manager, RuntimeException failure) {
        if (!(manager instanceof SentinelConnectionManager)) {
            return;
        }
        try {
            Field master = SentinelConnectionManager.class.getDeclaredField("currentMaster");
            master.setAccessible(true);
            ((AtomicReference<?>) master.get(manager)).set(null);
            manager.getServiceManager().getConfig().getSlaveAddresses().clear();
        } catch (ReflectiveOperationException | RuntimeException otherVersion) {
            failure.addSuppressed(otherVersion);
            LOG.warn(
                    "with this version of Redisson, a lazy client that started while its master was down keeps trying that server; restart the application, and upgrade Polylock");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import com.mongodb.client.ClientSession;
import java.lang.reflect.Method;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.util.ReflectionUtils;

/** Finds the MongoDB transactions that do not show what others commit. Each reads the snapshot of its first operation. */
final class MongoSnapshots {

    /** The class is not public, and Spring Data has no other way to the session of a transaction. */
    static final String HOLDER = "org.springframework.data.mongodb.MongoResourceHolder";

    private MongoSnapshots() {}

    static boolean areKeptByThread() {
        return SpringTransactions.resources(ResourceHolderSupport.class)
                .filter(holder -> holder.getClass().getName().equals(HOLDER))
                .anyMatch(MongoSnapshots::hasSentOperation);
    }

    /** Each transaction has a new session, which gets its operation time with the first answer. */
    private static boolean hasSentOperation(Object holder) {
        Method getter = ReflectionUtils.findMethod(holder.getClass(), "getSession");
        return getter == null
                || !getter.trySetAccessible()
                || (ReflectionUtils.invokeMethod(getter, holder) instanceof ClientSession session
                        && session.hasActiveTransaction()
                        && session.getOperationTime() != null);
    }
}

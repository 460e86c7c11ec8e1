// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;

/** Opens clients of the backend that {@link RedisFaults} tests, and names its keys. */
public interface RedisBackendUnderTest {

    /** Opens a client of the server at a URL. */
    LockBackend open(String url);

    /** Opens a client of the server at a URL, all of whose connections are in use. */
    FaultInjector.Pool exhaust(String url);

    /** The key that holds a lock and expires with it. */
    String lockKey(LockName name);

    /** The key of the fencing counter of a lock. Not called for a backend without fencing tokens. */
    String counterKey(LockName name);

    /**
     * The value of {@link #counterKey} after a grant.
     *
     * @param token the fencing token of that grant, or a wrong value for a test
     */
    String counter(String token);
}

// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.List;

/** A way in which a holder loses its locks while it is still working. The constants are in the order of a run. */
enum Fault {
    FLUSH {
        @Override
        void strike(RedisLocks locks, ServiceProcess holder, List<Long> accounts) {
            locks.flush();
        }
    },

    PAUSE {
        @Override
        Duration ttl() {
            return Duration.ofSeconds(5);
        }

        @Override
        void strike(RedisLocks locks, ServiceProcess holder, List<Long> accounts) {
            holder.suspend();
            Eventually.until(Duration.ofSeconds(60), () -> accounts.stream().noneMatch(locks::isLocked));
        }
    },

    DELETION {
        @Override
        void strike(RedisLocks locks, ServiceProcess holder, List<Long> accounts) {
            accounts.forEach(locks::delete);
        }
    };

    /** The TTL of the process that the fault hits. By default it is so long that no lease expires or is renewed. */
    Duration ttl() {
        return Duration.ofMinutes(10);
    }

    /** Takes the locks from the holder. A suspended holder stays suspended. */
    abstract void strike(RedisLocks locks, ServiceProcess holder, List<Long> accounts);
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The lock implementations that are measured. */
enum Candidate {
    BARE_REDIS("bare commands", StoreType.REDIS, Role.BARE, BareRedisClient::open),
    POLYLOCK_REDIS("Polylock", StoreType.REDIS, Role.POLYLOCK, PolylockClient::open),
    POLYLOCK_REDISSON("Polylock through Redisson", StoreType.REDIS, Role.POLYLOCK, PolylockClient::throughRedisson),
    POLYLOCK_REDISSON_CLIENT(
            "Polylock on a Redisson client", StoreType.REDIS, Role.POLYLOCK, PolylockClient::onRedissonClient),
    LOCKED("@Locked", StoreType.REDIS, Role.POLYLOCK, LockedMethods::open),
    RLOCK("Redisson RLock", StoreType.REDIS, Role.LIBRARY, RedissonLockClient::watched),
    ASPECT("an aspect on RLock", StoreType.REDIS, Role.LIBRARY, RLockAspect::open),
    FAIR_LOCK("Redisson fair lock", StoreType.REDIS, Role.LIBRARY, RedissonLockClient::fair),
    READ_WRITE_LOCK("Redisson RReadWriteLock", StoreType.REDIS, Role.LIBRARY, RedissonReadWriteClient::open),
    NESTED_RLOCKS("nested RLocks", StoreType.REDIS, Role.LIBRARY, RedissonAccounts::nested),
    MULTI_RLOCK("Redisson multi-lock", StoreType.REDIS, Role.LIBRARY, RedissonAccounts::multi),
    SPRING_REDIS("Spring Integration, joined flushes", StoreType.REDIS, Role.LIBRARY, SpringLockClient::onRedis),
    SHEDLOCK_LETTUCE(
            "ShedLock through Lettuce", StoreType.REDIS, Role.NON_WAITING_LIBRARY, ShedLockClient::throughSpring),
    SHEDLOCK_JOINED(
            "ShedLock, joined flushes", StoreType.REDIS, Role.NON_WAITING_LIBRARY, ShedLockClient::withJoinedFlushes),
    SHEDLOCK_CHECKED(
            "ShedLock, joined flushes and owner check",
            StoreType.REDIS,
            Role.NON_WAITING_LIBRARY,
            ShedLockClient::withOwnerCheck),
    SHEDLOCK_JEDIS("ShedLock through Jedis", StoreType.REDIS, Role.NON_WAITING_LIBRARY, ShedLockClient::throughJedis),
    BARE_POSTGRES("bare statements", StoreType.POSTGRESQL, Role.BARE, BareSqlClient::onPostgres),
    POLYLOCK_POSTGRES("Polylock", StoreType.POSTGRESQL, Role.POLYLOCK, PolylockClient::byJdbcUrl),
    POLYLOCK_POSTGRES_DATA_SOURCE(
            "Polylock through a DataSource", StoreType.POSTGRESQL, Role.POLYLOCK, PolylockClient::throughDataSource),
    SPRING_POSTGRES("Spring Integration", StoreType.POSTGRESQL, Role.LIBRARY, SpringLockClient::onPostgres),
    SHEDLOCK_POSTGRES("ShedLock", StoreType.POSTGRESQL, Role.NON_WAITING_LIBRARY, ShedLockClient::throughDataSource),
    BARE_QUORUM("bare commands", StoreType.QUORUM, Role.BARE, BareQuorumClient::new),
    POLYLOCK_QUORUM("Polylock", StoreType.QUORUM, Role.POLYLOCK, PolylockClient::open),
    MULTI_LOCK("Redisson multi-lock", StoreType.QUORUM, Role.LIBRARY, RedissonLockClient::multi),
    BARE_MYSQL("bare statements", StoreType.MYSQL, Role.BARE, BareSqlClient::onMySql),
    POLYLOCK_MYSQL("Polylock", StoreType.MYSQL, Role.POLYLOCK, PolylockClient::byJdbcUrl),
    POLYLOCK_MYSQL_DATA_SOURCE(
            "Polylock through a DataSource", StoreType.MYSQL, Role.POLYLOCK, PolylockClient::throughDataSource),
    SPRING_MYSQL("Spring Integration", StoreType.MYSQL, Role.LIBRARY, SpringLockClient::onMySql),
    SHEDLOCK_MYSQL("ShedLock", StoreType.MYSQL, Role.LIBRARY, ShedLockClient::onMySql),
    BARE_MONGODB("bare commands", StoreType.MONGODB, Role.BARE, BareMongoClient::open),
    POLYLOCK_MONGODB("Polylock", StoreType.MONGODB, Role.POLYLOCK, PolylockClient::open),
    SHEDLOCK_MONGODB("ShedLock", StoreType.MONGODB, Role.LIBRARY, ShedLockClient::onMongoDb);

    /** The role of a candidate in the comparison. */
    enum Role {
        /** The fewest commands that make a lock. */
        BARE,
        POLYLOCK,
        LIBRARY,
        /** A library that cannot wait for a lock. */
        NON_WAITING_LIBRARY
    }

    private interface Opening {
        LockRunner open(String url);
    }

    private final String title;
    private final StoreType storeType;
    private final Role role;

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    private final Opening opening;

    Candidate(String title, StoreType storeType, Role role, Opening opening) {
        this.title = title;
        this.storeType = storeType;
        this.role = role;

        this.opening = opening;
    }

    /** The candidates on a store, in the order of the report. */
    static List<Candidate> on(StoreType storeType) {
        return Arrays.stream(values())
                .filter(each -> each.storeType == storeType)
                .toList();
    }

    /** Returns true if the name in results.tsv begins with this text, in any case. */
    boolean beginsWith(String prefix) {
        return name().startsWith(prefix.toUpperCase(Locale.ROOT));
    }

    String title() {
        return title;
    }

    StoreType store() {
        return storeType;
    }

    Role role() {
        return role;
    }

    /** Returns true if the candidate is only a {@link LockRunner}. */
    boolean isAnnotation() {
        return this == LOCKED || this == ASPECT;
    }

    boolean waits() {
        return role == Role.POLYLOCK || role == Role.LIBRARY;
    }

    /** Opens a client. */
    LockRunner open(String url) {
        return opening.open(url);
    }
}

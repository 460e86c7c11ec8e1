// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.spi.BackendUrl;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A way to write a {@link PlainBackend}: a correct one, or one with a common mistake. */
enum Design {
    // correct
    REDIS_SCRIPTS(Store.REDIS),
    REDIS_WATCH_AND_MULTI(Store.REDIS),
    REDIS_SET_NX_THEN_SCRIPT(Store.REDIS),
    SQL_ONE_STATEMENT(Store.POSTGRESQL),
    SQL_FOR_UPDATE(Store.POSTGRESQL),
    SQL_DELETE_EXPIRED_THEN_INSERT(Store.POSTGRESQL),
    SQL_READ_THEN_CONDITIONAL_WRITE(Store.POSTGRESQL),
    ETCD_LEASES(Store.ETCD),
    MEMCACHED_CAS(Store.MEMCACHED),

    // expiry
    NO_TTL(Store.REDIS, "ACQ-1", "its expiry is missing"),
    TTL_IN_WHOLE_SECONDS(Store.REDIS, "ACQ-1", "rounded to seconds"),
    MILLISECONDS_AS_SECONDS(Store.REDIS, "ACQ-1", "another unit"),
    NOW_OF_AN_OLD_TRANSACTION(Store.POSTGRESQL, "ACQ-1", "an old time"),
    CONTENDER_EXTENDS_THE_HOLDER(Store.REDIS, "ACQ-2", "a contended request has"),
    CLOCK_OF_THE_CLIENT(Store.POSTGRESQL, "PRO-7", "the clock of the store"),
    TIMESTAMP_WITHOUT_TIME_ZONE(Store.POSTGRESQL, "PRO-6", "time zone"),

    // owners
    UPSERT_WITHOUT_CONDITION(Store.POSTGRESQL, "ACQ-1", "must require a free lock"),
    OWNER_IS_THE_HOST(Store.REDIS, "ACQ-1", "not the host"),
    OWNER_IS_THE_CLIENT(Store.REDIS, "ACQ-1", "not the client"),
    OWNER_IS_THE_THREAD(Store.REDIS, "ACQ-1", "not the host or the thread"),
    DEL_WITHOUT_OWNER(Store.REDIS, "ACQ-12", "a release must compare the owner token"),
    DELETE_WITHOUT_OWNER(Store.POSTGRESQL, "ACQ-12", "a release must compare the owner token"),
    RELEASE_IGNORES_THE_EXPIRY(Store.POSTGRESQL, "REL-3", "of a lock that was expired"),

    // renewals
    RENEWAL_BY_SET_XX(Store.REDIS, "ACQ-12", "a renewal must compare the owner token"),
    RENEWAL_BY_PEXPIRE(Store.REDIS, "ACQ-12", "a renewal must compare the owner token"),
    RENEWAL_CREATES_THE_KEY(Store.REDIS, "REN-3", "after the end of the TTL"),
    RENEWAL_REVIVES_THE_ROW(Store.POSTGRESQL, "REN-3", "after the end of the TTL"),
    RENEWAL_SHORTENS(Store.REDIS, "REN-4", "a renewal has shortened"),
    RENEWAL_ADDS_THE_TTL(Store.POSTGRESQL, "REN-5", "not add to it"),

    // transactions
    NO_COMMIT(Store.POSTGRESQL, "ACQ-1", "must commit"),
    RELEASE_IS_ROLLED_BACK(Store.POSTGRESQL, "ACQ-1", "be committed"),

    // names
    NAMES_IGNORE_CASE(Store.POSTGRESQL, "ACQ-5", "ignores the case"),
    NAMES_ARE_TRIMMED(Store.POSTGRESQL, "ACQ-5", "ignores blanks"),
    NAMES_ARE_CUT(Store.POSTGRESQL, "INP-2", "cuts names"),

    // a read and then a write
    GET_THEN_SET(Store.REDIS, "WAY-15", "the write itself must"),
    GET_THEN_DEL(Store.REDIS, "WAY-15", "the write itself must"),
    GET_THEN_PEXPIRE(Store.REDIS, "WAY-15", "the write itself must"),
    WATCH_AFTER_GET(Store.REDIS, "WAY-15", "the write itself must"),
    SETNX_AND_GETSET(Store.REDIS, "WAY-15", "the write itself must"),
    SET_NX_THEN_UNCHECKED_PEXPIRE(Store.REDIS, "WAY-15", "the write itself must"),
    MUTEX_HIDES_GET_THEN_SET(Store.REDIS, "WAY-15", "the write itself must"),
    MUTEX_HIDES_GET_THEN_DEL(Store.REDIS, "WAY-15", "the write itself must"),
    MUTEX_HIDES_SELECT_THEN_UPSERT(Store.POSTGRESQL, "WAY-15", "the write itself must"),
    SELECT_THEN_UPSERT(Store.POSTGRESQL, "WAY-15", "the write itself must"),
    FOR_UPDATE_OF_A_MISSING_ROW(Store.POSTGRESQL, "WAY-15", "the write itself must"),
    INSERT_SELECT_UPDATE(Store.POSTGRESQL, "WAY-15", "the write itself must"),
    SELECT_DELETE_INSERT(Store.POSTGRESQL, "WAY-15", "the write itself must"),
    COUNT_OF_ROWS_IS_IGNORED(Store.POSTGRESQL, "WAY-15", "the write itself must"),
    RELEASE_WITHOUT_FOR_UPDATE(Store.POSTGRESQL, "WAY-15", "the write itself must"),
    RELEASE_BY_THE_ID_OF_THE_ROW(Store.POSTGRESQL, "WAY-15", "the write itself must"),
    RENEWAL_FOR_UPDATE_IN_AUTOCOMMIT(Store.POSTGRESQL, "WAY-15", "the write itself must"),

    SET_AFTER_THE_HOLDER_HAS_GONE(Store.REDIS, "WAY-15", "the write itself must"),
    DEL_OF_A_KEY_WITHOUT_TTL(Store.REDIS, "WAY-15", "the write itself must"),

    // fencing tokens
    INCR_THEN_TAKE(Store.REDIS, "WAY-15", "must also create the token"),
    TAKE_THEN_INCR(Store.REDIS, "WAY-15", "must also create the token"),

    // the owner and then the expiry
    SETNX_THEN_PEXPIRE(Store.REDIS, "WAY-16", "must also store the expiry"),
    SETNX_THEN_CHECKED_PEXPIRE(Store.REDIS, "WAY-16", "must also store the expiry"),
    INSERT_THEN_SET_THE_EXPIRY(Store.POSTGRESQL, "WAY-16", "must also store the expiry"),

    // failures
    ERROR_IS_A_GRANT(Store.REDIS, "WAY-1", "throw"),
    ERROR_IS_CONTENDED(Store.REDIS, "WAY-1", "throw"),
    SQL_ERROR_IS_CONTENDED(Store.POSTGRESQL, "WAY-1", "throw"),
    ERROR_IS_RELEASED(Store.REDIS, "WAY-3", "throw"),
    ERROR_IS_RENEWED(Store.REDIS, "WAY-6", "throw"),
    EVERY_ERROR_IS_NOT_APPLIED(Store.REDIS, "WAY-1", "NOT_APPLIED"),
    SILENT_RETRY(Store.REDIS, "WAY-1", "nor retry"),
    NO_SOCKET_TIMEOUT(Store.POSTGRESQL, "WAY-1", "must follow answerWithin"),
    FIXED_SOCKET_TIMEOUT(Store.REDIS, "WAY-1", "must follow answerWithin"),
    FAILED_COMMIT_IS_IGNORED(Store.POSTGRESQL, "WAY-17", "a failure must be thrown"),
    FAILED_COMMIT_IS_NOT_APPLIED(Store.POSTGRESQL, "WAY-17", "the outcome is UNKNOWN"),

    // stores that count in whole seconds
    ETCD_CLOCK_OF_THE_CLIENT(Store.ETCD, "PRO-7", "the clock of the store"),
    ETCD_SECONDS_ROUNDED_DOWN(Store.ETCD, "EXP-1", "rounded down to seconds"),
    ETCD_KEY_WITHOUT_LEASE(Store.ETCD, "ACQ-1", "its expiry is missing"),
    ETCD_RENEWAL_BY_KEEP_ALIVE(Store.ETCD, "REN-1", "does not set the TTL of its request"),
    ETCD_TOKEN_IS_THE_VERSION(Store.ETCD, "FEN-1", "fencing token"),
    ETCD_DELETE_WITHOUT_OWNER(Store.ETCD, "ACQ-12", "a release must compare the owner token"),
    MEMCACHED_SECONDS_ROUNDED_DOWN(Store.MEMCACHED, "EXP-1", "rounded down to seconds"),
    MEMCACHED_SECONDS_ROUNDED_TO_ZERO(Store.MEMCACHED, "ACQ-1", "rounded down to 0 seconds"),
    MEMCACHED_NO_SECOND_FOR_THE_TICK(Store.MEMCACHED, "EXP-1", "lacks a further second"),
    MEMCACHED_LONG_TTL_IS_A_DATE(Store.MEMCACHED, "EXP-3", "more than 30 days as a date"),
    MEMCACHED_SET_INSTEAD_OF_ADD(Store.MEMCACHED, "ACQ-1", "must require a free lock"),
    MEMCACHED_DELETE_WITHOUT_OWNER(Store.MEMCACHED, "ACQ-12", "a release must compare the owner token"),
    MEMCACHED_GET_THEN_DELETE(Store.MEMCACHED, "WAY-15", "the write itself must"),
    MEMCACHED_GET_THEN_TOUCH(Store.MEMCACHED, "WAY-15", "the write itself must"),
    MEMCACHED_TIMEOUT_IS_NOT_LOCKED(Store.MEMCACHED, "WAY-1", "throw"),
    MEMCACHED_REUSE_AFTER_TIMEOUT(Store.MEMCACHED, "WAY-18", "gets the answer to the one before"),
    MEMCACHED_REUSE_AFTER_DRAINING(Store.MEMCACHED, "WAY-18", "gets the answer to the one before"),
    MEMCACHED_RENEWAL_IGNORES_ITS_WRITE(Store.MEMCACHED, "WAY-15", "must follow the result of the write"),
    MEMCACHED_RELEASE_WITH_NOREPLY(Store.MEMCACHED, "WAY-17", "does not wait for its answer"),
    MEMCACHED_RELEASE_LEAVES_ITS_ANSWER(Store.MEMCACHED, "ACQ-1", "does not wait for its answer"),
    MEMCACHED_BLANKS_BECOME_UNDERSCORES(Store.MEMCACHED, "INP-2", "replaces or drops characters"),
    MEMCACHED_CRC_AS_KEY(Store.MEMCACHED, "INP-5", "the same CRC-32"),

    // durability
    UNLOGGED_TABLE(Store.POSTGRESQL, "STO-2", "has lost a lock");

    enum Store {
        REDIS,
        POSTGRESQL,
        ETCD,
        MEMCACHED;

        /** A lease of etcd has at least 2 s, and is checked twice a second. On memcached, the backend adds two seconds for its ticks. */
        Duration expiryLag() {
            return switch (this) {
                case REDIS, POSTGRESQL -> Duration.ZERO;
                case ETCD -> Duration.ofMillis(3_500);
                case MEMCACHED -> Duration.ofSeconds(4);
            };
        }
    }

    final Store store;

    /** The rule that must fail in every run. Empty for a correct design. */
    final String rule;

    /** A part of the message by which the failure names the mistake. */
    final String hint;

    Design(Store store) {
        this(store, "", "");
    }

    Design(Store store, String rule, String hint) {
        this.store = store;
        this.rule = rule;
        this.hint = hint;
    }

    static List<Design> correct(Store... stores) {
        return on(stores).filter(design -> design.rule.isEmpty()).toList();
    }

    /** Returns the mistakes that show without a fault of the server. */
    static List<Design> mistakesForAUrl(Store... stores) {
        return on(stores)
                .filter(design -> !design.rule.isEmpty() && !design.rule.startsWith("STO"))
                .toList();
    }

    private static Stream<Design> on(Store... stores) {
        return Stream.of(values()).filter(design -> List.of(stores).contains(design.store));
    }

    static Design of(BackendUrl url) {
        return valueOf(url.path().replace("/", ""));
    }

    String urlAt(int port) {
        return "plain://127.0.0.1:" + port + "/" + name();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Ownership;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Transaction;
import redis.clients.jedis.args.ExpiryOption;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.params.SetParams;

/** Keeps a lock in a key of Redis whose value is the owner. */
final class RedisSession implements Session {

    private static final String TAKE = """
            local owner = redis.call('get', KEYS[1])
            if owner and owner ~= ARGV[1] then return redis.call('pttl', KEYS[1]) end
            redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2])
            return 'GRANTED'
            """;

    private static final String IF_OWNER = """
            local owner = redis.call('get', KEYS[1])
            if not owner then return 'ABSENT' elseif owner ~= ARGV[1] then return 'OTHER_OWNER' end
            redis.call(%s)
            return 'HELD'
            """;

    /** Draws one fencing token for each owner, so that a repeated request keeps its token. */
    private static final String TOKEN = """
            redis.call('hsetnx', 'tokens', KEYS[1] .. ARGV[1], redis.call('incr', 'last-token'))
            return tonumber(redis.call('hget', 'tokens', KEYS[1] .. ARGV[1]))
            """;

    private static final String DELETE = IF_OWNER.formatted("'del', KEYS[1]");
    private static final String EXTEND = IF_OWNER.formatted("'pexpire', KEYS[1], ARGV[2], 'GT'");
    private static final String EXPIRE = IF_OWNER.formatted("'pexpire', KEYS[1], ARGV[2]");

    /** As {@link #IF_OWNER}, for a value that consists of the expiry and the owner. */
    private static final String IF_OWNER_OF_TIMESTAMP = """
            local expiry, owner = string.match(redis.call('get', KEYS[1]) or '0 none', '(%%d+) (.*)')
            if tonumber(expiry) < tonumber(ARGV[3]) then return 'ABSENT' elseif owner ~= ARGV[1] then return 'OTHER_OWNER' end
            redis.call(%s)
            return 'HELD'
            """;

    private static final int MOST_ATTEMPTS = 10;

    private final Design design;
    private final int port;
    private final Jedis redis;

    RedisSession(Design design, int port, int connectMillis) {
        this.design = design;
        this.port = port;
        this.redis = new Jedis("127.0.0.1", port, connectMillis);
        redis.connect();
    }

    @Override
    public Acquisition acquire(Lock lock) {
        String key = lock.name();
        SetParams ifFree = SetParams.setParams().nx().px(lock.ttlMillis());
        return switch (design) {
            case REDIS_WATCH_AND_MULTI ->
                watching(
                                        lock,
                                        found -> found != Ownership.OTHER_OWNER,
                                        write -> write.set(key, lock.owner(), expiring(lock)))
                                == Ownership.OTHER_OWNER
                        ? contended(lock)
                        : GRANTED;
            case REDIS_SET_NX_THEN_SCRIPT -> redis.set(key, lock.owner(), ifFree) != null ? GRANTED : take(lock);
            case NO_TTL -> setIfAbsent(lock) ? GRANTED : contended(lock);
            case CONTENDER_EXTENDS_THE_HOLDER -> {
                commit(write -> {
                    write.set(key, lock.owner(), SetParams.setParams().nx());
                    write.pexpire(key, lock.ttlMillis());
                });
                yield get(lock) == Ownership.HELD ? GRANTED : contended(lock);
            }
            case GET_THEN_SET, MUTEX_HIDES_GET_THEN_SET -> {
                if (get(lock) == Ownership.OTHER_OWNER) {
                    yield contended(lock);
                }
                redis.set(key, lock.owner(), expiring(lock));
                yield GRANTED;
            }
            case SET_NX_THEN_UNCHECKED_PEXPIRE -> {
                if (redis.set(key, lock.owner(), ifFree) == null && get(lock) != Ownership.HELD) {
                    yield contended(lock);
                }
                redis.pexpire(key, lock.ttlMillis());
                yield GRANTED;
            }
            case SETNX_THEN_PEXPIRE -> {
                if (!setIfAbsent(lock) && get(lock) != Ownership.HELD) {
                    yield contended(lock);
                }
                redis.pexpire(key, lock.ttlMillis());
                yield GRANTED;
            }
            case SETNX_THEN_CHECKED_PEXPIRE -> setIfAbsent(lock) ? expireOrCleanUp(lock) : take(lock);
            case SETNX_AND_GETSET -> takeByTimestamp(lock);
            case SET_AFTER_THE_HOLDER_HAS_GONE -> {
                if (take(lock).equals(GRANTED)) {
                    yield GRANTED;
                }
                if (redis.get(key) != null) {
                    yield contended(lock);
                }
                redis.set(key, lock.owner(), expiring(lock));
                yield GRANTED;
            }
            case DEL_OF_A_KEY_WITHOUT_TTL -> {
                Acquisition first = take(lock);
                if (first.equals(GRANTED) || redis.pttl(key) >= 0) {
                    yield first;
                }
                redis.del(key);
                yield take(lock);
            }
            case INCR_THEN_TAKE -> {
                long token = tokenOf(lock);
                yield take(lock) instanceof Acquisition.Contended held ? held : grantedWith(token);
            }
            case TAKE_THEN_INCR -> take(lock) instanceof Acquisition.Contended held ? held : grantedWith(tokenOf(lock));
            default -> take(lock);
        };
    }

    @Override
    public Ownership renew(Lock lock) {
        String key = lock.name();
        return switch (design) {
            case REDIS_WATCH_AND_MULTI ->
                watching(lock, Ownership.HELD::equals, write -> write.pexpire(key, lock.ttlMillis(), ExpiryOption.GT));
            case RENEWAL_BY_SET_XX ->
                redis.set(key, lock.owner(), expiring(lock).xx()) == null ? Ownership.ABSENT : Ownership.HELD;
            case RENEWAL_BY_PEXPIRE -> heldIfChanged(redis.pexpire(key, lock.ttlMillis()));
            case RENEWAL_CREATES_THE_KEY -> take(lock).equals(GRANTED) ? Ownership.HELD : Ownership.OTHER_OWNER;
            case RENEWAL_SHORTENS -> script(EXPIRE, lock);
            case GET_THEN_PEXPIRE -> afterGet(lock, () -> redis.pexpire(key, lock.ttlMillis(), ExpiryOption.GT));
            case SETNX_AND_GETSET ->
                script(
                        IF_OWNER_OF_TIMESTAMP.formatted(
                                "'set', KEYS[1], string.format('%.0f %s', math.max(expiry, ARGV[3] + ARGV[2] + 1), owner)"),
                        lock);
            default -> script(EXTEND, lock);
        };
    }

    @Override
    public Ownership release(Lock lock) {
        String key = lock.name();
        return switch (design) {
            case REDIS_WATCH_AND_MULTI -> watching(lock, Ownership.HELD::equals, write -> write.del(key));
            case DEL_WITHOUT_OWNER -> heldIfChanged(redis.del(key));
            case GET_THEN_DEL, MUTEX_HIDES_GET_THEN_DEL -> afterGet(lock, () -> redis.del(key));
            case WATCH_AFTER_GET ->
                afterGet(lock, () -> {
                    redis.watch(key);
                    commit(write -> write.del(key));
                });
            case SETNX_AND_GETSET -> script(IF_OWNER_OF_TIMESTAMP.formatted("'del', KEYS[1]"), lock);
            default -> script(DELETE, lock);
        };
    }

    private long tokenOf(Lock lock) {
        return (Long) eval(TOKEN, lock);
    }

    private static Acquisition grantedWith(long token) {
        return new Acquisition.Granted(OptionalLong.of(token));
    }

    private Acquisition take(Lock lock) {
        return eval(TAKE, lock) instanceof Long left ? Session.contendedFor(left) : GRANTED;
    }

    @SuppressWarnings("deprecation") // the command of the old recipes
    private Acquisition takeByTimestamp(Lock lock) {
        long now = System.currentTimeMillis();
        String value = (now + lock.ttlMillis() + 1) + " " + lock.owner();
        if (redis.setnx(lock.name(), value) == 1) {
            return GRANTED;
        }
        String found = Optional.ofNullable(redis.get(lock.name())).orElse("0 none");
        if (Long.parseLong(found.split(" ", 2)[0]) >= now && !found.endsWith(lock.owner())) {
            return CONTENDED;
        }
        String replaced = redis.getSet(lock.name(), value);
        return replaced == null || replaced.equals(found) ? GRANTED : CONTENDED;
    }

    private Acquisition expireOrCleanUp(Lock lock) {
        try {
            return script(EXPIRE, lock) == Ownership.HELD ? GRANTED : CONTENDED;
        } catch (JedisException failure) {
            RedisSession other = new RedisSession(design, port, 100);
            try {
                other.release(lock);
            } finally {
                other.close();
            }
            throw failure;
        }
    }

    /** Reads the owner, and writes if the key has not changed since. */
    private Ownership watching(Lock lock, Predicate<Ownership> allowsWrite, Consumer<Transaction> write) {
        for (int attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
            redis.watch(lock.name());
            Ownership found = get(lock);
            if (!allowsWrite.test(found)) {
                redis.unwatch();
                return found;
            }
            if (commit(write)) {
                return found;
            }
        }
        throw new JedisDataException("each attempt had a conflict");
    }

    private boolean commit(Consumer<Transaction> write) {
        Transaction transaction = redis.multi();
        write.accept(transaction);
        List<Object> replies = transaction.exec();
        return replies != null && !replies.isEmpty();
    }

    private Ownership afterGet(Lock lock, Runnable write) {
        Ownership found = get(lock);
        if (found == Ownership.HELD) {
            write.run();
        }
        return found;
    }

    private Ownership get(Lock lock) {
        return Optional.ofNullable(redis.get(lock.name()))
                .map(owner -> owner.equals(lock.owner()) ? Ownership.HELD : Ownership.OTHER_OWNER)
                .orElse(Ownership.ABSENT);
    }

    @SuppressWarnings("deprecation") // the command of the old recipes
    private boolean setIfAbsent(Lock lock) {
        return redis.setnx(lock.name(), lock.owner()) == 1;
    }

    private Acquisition contended(Lock lock) {
        return Session.contendedFor(redis.pttl(lock.name()));
    }

    private Ownership script(String script, Lock lock) {
        return Ownership.valueOf((String) eval(script, lock));
    }

    private Object eval(String script, Lock lock) {
        String now = Long.toString(System.currentTimeMillis()); // only for the mistake with timestamps
        return redis.eval(script, 1, lock.name(), lock.owner(), Long.toString(lock.ttlMillis()), now);
    }

    private static SetParams expiring(Lock lock) {
        return SetParams.setParams().px(lock.ttlMillis());
    }

    private static Ownership heldIfChanged(long keys) {
        return keys > 0 ? Ownership.HELD : Ownership.ABSENT;
    }

    @Override
    public void begin(int timeoutMillis) {
        redis.getConnection().setSoTimeout(timeoutMillis);
    }

    @Override
    public void ping() {
        redis.ping();
    }

    @Override
    public Outcome outcomeOf(Exception failure) {
        if (!(failure instanceof JedisDataException)) {
            return Outcome.UNKNOWN;
        }
        boolean lasting = String.valueOf(failure.getMessage()).matches("(?s).*(NOPERM|NOAUTH|WRONGTYPE).*");
        return lasting ? Outcome.REFUSED : Outcome.NOT_APPLIED;
    }

    @Override
    public void close() {
        try {
            redis.close();
        } catch (JedisException broken) {
            // the socket is closed anyway
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/** Locks on memcached, by its meta commands. The key is a hash of the name, because a key has at most 250 bytes and no blanks. */
record MemcachedSession(Design design, TextConnection connection) implements Session {

    private static final int MOST_ATTEMPTS = 20;
    private static final long LONGEST_RELATIVE_TTL = Duration.ofDays(30).toSeconds();
    private static final Pattern FOUND = Pattern.compile("VA [0-9]+ t(-?[0-9]+) c([0-9]+)");

    private record Item(String owner, long secondsLeft, String version) {}

    @Override
    public Acquisition acquire(Lock lock) throws IOException {
        for (int attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
            if (store(lock, design == Design.MEMCACHED_SET_INSTEAD_OF_ADD ? "MS" : "ME")) {
                return GRANTED;
            }
            Ownership found = renew(lock);
            if (found != Ownership.ABSENT) {
                return found == Ownership.HELD ? GRANTED : CONTENDED;
            }
        }
        return CONTENDED;
    }

    @Override
    public Ownership renew(Lock lock) throws IOException {
        return ifOwner(
                lock,
                item -> item.secondsLeft() >= seconds(lock)
                        || (design == Design.MEMCACHED_GET_THEN_TOUCH
                                ? write("mg %s T%s".formatted(key(lock), expiry(lock)))
                                : store(lock, "C" + item.version()))
                        || design == Design.MEMCACHED_RENEWAL_IGNORES_ITS_WRITE);
    }

    @Override
    public Ownership release(Lock lock) throws IOException {
        if (design == Design.MEMCACHED_DELETE_WITHOUT_OWNER) {
            return write("md " + key(lock)) ? Ownership.HELD : Ownership.ABSENT;
        }
        return ifOwner(lock, item -> switch (design) {
            case MEMCACHED_GET_THEN_DELETE -> write("md " + key(lock));
            case MEMCACHED_RELEASE_WITH_NOREPLY ->
                send("cas %s 0 -1 0 %s noreply\r\n".formatted(key(lock), item.version()));
            case MEMCACHED_RELEASE_LEAVES_ITS_ANSWER -> send("md %s C%s".formatted(key(lock), item.version()));
            default -> write("md %s C%s".formatted(key(lock), item.version()));
        });
    }

    private interface Change {
        /** Returns false if another request has changed the item since it was read. */
        boolean apply(Item item) throws IOException;
    }

    private Ownership ifOwner(Lock lock, Change change) throws IOException {
        for (int attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
            Optional<Item> item = read(lock);
            if (item.isEmpty() || !item.get().owner().equals(lock.owner())) {
                return item.isEmpty() ? Ownership.ABSENT : Ownership.OTHER_OWNER;
            }
            if (change.apply(item.get())) {
                return Ownership.HELD;
            }
        }
        throw new IOException("other requests have changed the lock in each attempt");
    }

    /** The clock of memcached is cut to whole seconds and set once a second, so it can be almost two seconds behind. */
    private long seconds(Lock lock) {
        return switch (design) {
            case MEMCACHED_SECONDS_ROUNDED_DOWN -> Math.max(1, lock.ttlMillis() / 1_000);
            case MEMCACHED_SECONDS_ROUNDED_TO_ZERO -> lock.ttlMillis() / 1_000;
            case MEMCACHED_NO_SECOND_FOR_THE_TICK -> Math.ceilDiv(lock.ttlMillis(), 1_000);
            default -> Math.ceilDiv(lock.ttlMillis(), 1_000) + 2;
        };
    }

    private long expiry(Lock lock) {
        boolean isDate = seconds(lock) > LONGEST_RELATIVE_TTL && design != Design.MEMCACHED_LONG_TTL_IS_A_DATE;
        return seconds(lock) + (isDate ? Instant.now().getEpochSecond() : 0);
    }

    private String key(Lock lock) {
        String name = design == Design.MEMCACHED_BLANKS_BECOME_UNDERSCORES
                ? lock.name().replace(' ', '_')
                : lock.name();
        if (design == Design.MEMCACHED_CRC_AS_KEY) {
            CRC32 crc = new CRC32();
            crc.update(name.getBytes(UTF_8));
            return Long.toHexString(crc.getValue());
        }
        return UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).toString();
    }

    private Optional<Item> read(Lock lock) throws IOException {
        connection.sendRead("mg " + key(lock) + " v t c\r\n");
        String answer = connection.line();
        Matcher found = FOUND.matcher(answer);
        if (!found.matches() && !answer.equals("EN")) {
            throw new IOException("unexpected answer: " + answer);
        }
        return found.matches()
                ? Optional.of(new Item(connection.line(), Long.parseLong(found.group(1)), found.group(2)))
                : Optional.empty();
    }

    private boolean store(Lock lock, String condition) throws IOException {
        return write("ms %s %s T%s %s\r\n%s"
                .formatted(key(lock), lock.owner().length(), expiry(lock), condition, lock.owner()));
    }

    private boolean write(String command) throws IOException {
        send(command);
        String answer = connection.line();
        if (!answer.matches("HD|NS|EX|NF|EN")) {
            throw new IOException("unexpected answer: " + answer);
        }
        return answer.equals("HD");
    }

    private boolean send(String command) throws IOException {
        connection.sendWrite(command + "\r\n");
        return true;
    }

    @Override
    public void begin(int timeoutMillis) throws IOException {
        connection.begin(timeoutMillis);
        if (design == Design.MEMCACHED_REUSE_AFTER_DRAINING) {
            connection.drain();
        }
    }

    @Override
    public void ping() throws IOException {
        connection.sendRead("mn\r\n");
        var _ = connection.line();
    }

    @Override
    public Outcome outcomeOf(Exception failure) {
        return connection.outcome();
    }

    @Override
    public void close() {
        connection.close();
    }
}

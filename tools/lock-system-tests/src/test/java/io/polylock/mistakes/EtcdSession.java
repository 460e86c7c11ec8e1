// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.util.Base64;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * Locks on the leases of etcd, through its JSON gateway. A lock is a key with the owner as its value. Its token is the revision that has
 * created the key. A lease cannot change its TTL, so a renewal moves the key to a new one.
 */
record EtcdSession(Design design, TextConnection connection) implements Session {

    private static final int MOST_ATTEMPTS = 20;

    /** A key as etcd shows it. Only the design that trusts the clocks of the clients has an end in its value. */
    private record Entry(String owner, long endMillis, long lease, long token, long revision) {

        static final Entry NONE = new Entry("", 0, 0, 0, 0);
    }

    @Override
    public Acquisition acquire(Lock lock) throws IOException {
        for (int attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
            Entry found = read(lock);
            Ownership ownership = ownership(found, lock);
            if (ownership == Ownership.OTHER_OWNER) {
                return Session.contendedFor(1_000 * Math.max(1, secondsLeft(found)));
            }
            Optional<Entry> written = ownership == Ownership.HELD ? extend(lock, found) : put(lock, found);
            if (written.isPresent()) {
                return new Acquisition.Granted(OptionalLong.of(written.get().token()));
            }
        }
        return CONTENDED;
    }

    @Override
    public Ownership renew(Lock lock) throws IOException {
        for (int attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
            Entry found = read(lock);
            if (ownership(found, lock) != Ownership.HELD) {
                return ownership(found, lock);
            }
            if (design == Design.ETCD_RENEWAL_BY_KEEP_ALIVE) {
                write("lease/keepalive", "{'ID': %s}".formatted(found.lease()));
                return ownership(read(lock), lock);
            }
            if (extend(lock, found).isPresent()) {
                return Ownership.HELD;
            }
        }
        throw new IOException("other requests have changed the lock in each attempt");
    }

    @Override
    public Ownership release(Lock lock) throws IOException {
        for (int attempt = 0; attempt < MOST_ATTEMPTS; attempt++) {
            Entry found = read(lock);
            Ownership ownership = ownership(found, lock);
            if (ownership == Ownership.ABSENT
                    || (ownership == Ownership.OTHER_OWNER && design != Design.ETCD_DELETE_WITHOUT_OWNER)) {
                return ownership;
            }
            if (ifUnchanged(lock, found, "{'request_delete_range': {'key': '%s'}}".formatted(key(lock)))
                    .isPresent()) {
                return Ownership.HELD;
            }
        }
        throw new IOException("other requests have changed the lock in each attempt");
    }

    private Ownership ownership(Entry found, Lock lock) {
        if (found.equals(Entry.NONE)
                || (design == Design.ETCD_CLOCK_OF_THE_CLIENT && found.endMillis() < System.currentTimeMillis())) {
            return Ownership.ABSENT;
        }
        return found.owner().equals(lock.owner()) ? Ownership.HELD : Ownership.OTHER_OWNER;
    }

    /** Keeps a lease that lasts long enough, because a renewal must not shorten the lock. */
    private Optional<Entry> extend(Lock lock, Entry found) throws IOException {
        return secondsLeft(found) >= seconds(lock) ? Optional.of(found) : put(lock, found);
    }

    private Optional<Entry> put(Lock lock, Entry found) throws IOException {
        long lease = design == Design.ETCD_KEY_WITHOUT_LEASE
                ? 0
                : number(ask("lease/grant", "{'TTL': %s}".formatted(seconds(lock))), "ID");
        String value = lock.owner() + " "
                + (design == Design.ETCD_CLOCK_OF_THE_CLIENT ? System.currentTimeMillis() + 1_000 * seconds(lock) : 0);
        String put = "{'request_put': {'key': '%s', 'value': '%s', 'lease': %s}}, {'request_range': {'key': '%1$s'}}"
                .formatted(key(lock), encoded(value), lease);
        if (!found.equals(Entry.NONE) && ownership(found, lock) == Ownership.ABSENT) {
            // A key that has ended only by the clock of this client is deleted first, so that it gets a new token.
            return ifUnchanged(lock, found, "{'request_delete_range': {'key': '%s'}}".formatted(key(lock)))
                            .isPresent()
                    ? put(lock, Entry.NONE)
                    : Optional.empty();
        }
        return ifUnchanged(lock, found, put).map(this::entry);
    }

    private long seconds(Lock lock) {
        return design == Design.ETCD_SECONDS_ROUNDED_DOWN
                ? lock.ttlMillis() / 1_000
                : Math.ceilDiv(lock.ttlMillis(), 1_000);
    }

    private long secondsLeft(Entry found) throws IOException {
        return number(ask("lease/timetolive", "{'ID': %s}".formatted(found.lease())), "TTL");
    }

    /** Returns the answer; empty if another request has changed the key since it was read. */
    private Optional<String> ifUnchanged(Lock lock, Entry found, String operations) throws IOException {
        String answer = write(
                "kv/txn",
                "{'compare': [{'key': '%s', 'target': 'MOD', 'mod_revision': %s}], 'success': [%s]}"
                        .formatted(key(lock), found.revision(), operations));
        return Optional.of(answer).filter(text -> text.contains("\"succeeded\":true"));
    }

    private Entry read(Lock lock) throws IOException {
        return entry(ask("kv/range", "{'key': '%s'}".formatted(key(lock))));
    }

    private Entry entry(String answer) {
        return field(answer, "value")
                .map(value -> new String(Base64.getDecoder().decode(value), UTF_8).split(" ", 2))
                .map(value -> new Entry(
                        value[0],
                        Long.parseLong(value[1]),
                        number(answer, "lease"),
                        number(answer, design == Design.ETCD_TOKEN_IS_THE_VERSION ? "version" : "create_revision"),
                        number(answer, "mod_revision")))
                .orElse(Entry.NONE);
    }

    /** The gateway leaves out a field that is 0. */
    private static long number(String answer, String name) {
        return field(answer, name).map(Long::valueOf).orElse(0L);
    }

    private static Optional<String> field(String answer, String name) {
        return Pattern.compile("\"" + name + "\":\"([^\"]*)\"")
                .matcher(answer)
                .results()
                .map(found -> found.group(1))
                .findFirst();
    }

    private static String key(Lock lock) {
        return encoded("locks/" + lock.name());
    }

    private static String encoded(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    private String ask(String path, String json) throws IOException {
        connection.sendRead(request(path, json));
        return answer();
    }

    private String write(String path, String json) throws IOException {
        connection.sendWrite(request(path, json));
        return answer();
    }

    private static String request(String path, String json) {
        return "POST /v3/%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %s\r\n\r\n%s"
                .formatted(path, json.length(), json.replace('\'', '"'));
    }

    private String answer() throws IOException {
        String status = connection.line();
        Optional<Integer> length = Optional.empty();
        for (String header = connection.line(); !header.isEmpty(); header = connection.line()) {
            length = header.startsWith("Content-Length: ")
                    ? Optional.of(Integer.valueOf(header.split(" ", 2)[1]))
                    : length;
        }
        String body = length.isPresent() ? connection.text(length.get()) : chunks();
        if (!status.contains(" 200 ")) {
            throw new IOException(status + ": " + body);
        }
        return body;
    }

    private String chunks() throws IOException {
        StringBuilder body = new StringBuilder();
        for (int length = Integer.parseInt(connection.line(), 16);
                length > 0;
                length = Integer.parseInt(connection.line(), 16)) {
            body.append(connection.text(length)).append(connection.line());
        }
        for (String trailer = connection.line(); !trailer.isEmpty(); trailer = connection.line()) {
            body.append(trailer);
        }
        return body.toString();
    }

    @Override
    public void begin(int timeoutMillis) {
        connection.begin(timeoutMillis);
    }

    @Override
    public void ping() throws IOException {
        ask("kv/range", "{'key': '%s'}".formatted(encoded("ping")));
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

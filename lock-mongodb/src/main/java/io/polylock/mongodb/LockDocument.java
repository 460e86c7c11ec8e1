// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockMode;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Fencing;
import io.polylock.spi.Holder;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;

/** The document of a lock, and the server's clock at the time of the request. docs/development/stored-formats.md describes the fields. */
record LockDocument(BsonDocument fields) {

    /** The stored fields, and the clock. */
    static final BsonDocument PROJECTION = RawBsonDocument.parse(
            "{owner: 1, label: 1, token: 1, expires: 1, readers: 1, heldBackUntil: 1, waiters: 1, now: "
                    + StoreClock.NOW + "}");

    /** A lock without a document. */
    static final LockDocument MISSING = new LockDocument(new BsonDocument());

    String name() {
        return text("_id");
    }

    /** A document of another program holds the lock for ever, and no request changes it. */
    boolean isForeign() {
        return !fields.isEmpty() && !(fields.isDateTime("expires") && fields.isInt64("token"));
    }

    private boolean isGroup() {
        return !readers().isEmpty();
    }

    boolean hasWaitersBesides(BsonValue client) {
        return fields.get("waiters") instanceof BsonArray waiters
                && !waiters.stream().allMatch(client::equals);
    }

    boolean hasOwner(String beginning) {
        return text("owner").startsWith(beginning);
    }

    /** The answer to an acquire request, if this is the document after it. */
    Acquisition acquisition(LockRequest request) {
        if (ownership(request) == Ownership.HELD || hadBriefLease(request)) {
            return new Acquisition.Granted(token());
        }
        return contended(
                request.isRead()
                        ? readersHeldBackFor().or(() -> isGroup() ? Optional.of(ReadLeases.RETRY_WHEN_FULL) : freeIn())
                        : freeIn().filter(time -> !isGroup()));
    }

    /** A brief lease may end before the document is read. That of a reader is missed if another reader has removed it meanwhile. */
    private boolean hadBriefLease(LockRequest request) {
        boolean fits = request.isRead()
                ? remaining().isEmpty() && readersHeldBackFor().isEmpty()
                : !fields.containsKey("readers");
        return fits && !isForeign() && hasTokens() && isOwner(request.owner(), fields);
    }

    Ownership ownership(LockRequest request) {
        return ownership(request.owner(), request.mode());
    }

    Ownership ownership(OwnerToken owner, LockMode mode) {
        boolean isHeld = mode == LockMode.READ
                ? readers().stream().anyMatch(reader -> isOwner(owner, reader))
                : remaining().isPresent() && !isGroup() && isOwner(owner, fields);
        return isHeld ? Ownership.HELD : notHeld();
    }

    /** The remaining TTL. Empty if the lock is free or foreign. */
    private Optional<Duration> remaining() {
        return isForeign() ? Optional.empty() : until(fields, "expires");
    }

    /** Zero if the lock is free, and empty if it is foreign. */
    private Optional<Duration> freeIn() {
        return isForeign() ? Optional.empty() : Optional.of(remaining().orElse(Duration.ZERO));
    }

    private Optional<Duration> readersHeldBackFor() {
        return until(fields, "heldBackUntil");
    }

    /** The answer to a hand-over, if this is the document after it. */
    Acquisition handover(LockRequest heir) {
        return ownership(heir) == Ownership.HELD ? new Acquisition.Granted(token()) : contended(remaining());
    }

    private Acquisition contended(Optional<Duration> freeIn) {
        if (!hasTokens()) {
            throw new LockBackendException(
                    Outcome.REFUSED, "the fencing tokens of lock '" + name() + "' are used up; use another name");
        }
        return new Acquisition.Contended(freeIn);
    }

    Optional<Holder> holder() {
        if (isForeign()) {
            return Optional.of(new Holder(name(), "foreign", Optional.empty(), Optional.empty(), token()));
        }
        String label = isGroup() ? ReadLeases.label(readers().size()) : text("label");
        return remaining()
                .map(time -> new Holder(name(), text("owner"), Optional.of(label), Optional.of(time), token())
                        .withAgeAt(1_000 * fields.getDateTime("now").getValue()));
    }

    private Ownership notHeld() {
        return isForeign() || remaining().isPresent() ? Ownership.OTHER_OWNER : Ownership.ABSENT;
    }

    /** The readers whose leases have not ended. */
    private List<BsonDocument> readers() {
        if (remaining().isEmpty()) {
            return List.of();
        }
        return fields.getArray("readers", new BsonArray()).stream()
                .map(BsonValue::asDocument)
                .filter(reader -> until(reader, "expires").isPresent())
                .toList();
    }

    private boolean hasTokens() {
        return token().orElse(0) < Fencing.TOKEN_LIMIT - 1;
    }

    private OptionalLong token() {
        return fields.isEmpty() || isForeign()
                ? OptionalLong.empty()
                : OptionalLong.of(fields.getInt64("token").getValue());
    }

    private String text(String field) {
        return fields.get(field) instanceof BsonString text ? text.getValue() : "";
    }

    /** Subtracts the millisecond that {@link Change} adds. Empty if the date is missing or has passed. */
    private Optional<Duration> until(BsonDocument parent, String field) {
        return parent.get(field) instanceof BsonDateTime end
                ? Optional.of(Duration.ofMillis(
                                end.getValue() - 1 - fields.getDateTime("now").getValue()))
                        .filter(time -> !time.isNegative())
                : Optional.empty();
    }

    private static boolean isOwner(OwnerToken asker, BsonDocument lease) {
        return new BsonString(asker.value()).equals(lease.get("owner"));
    }
}

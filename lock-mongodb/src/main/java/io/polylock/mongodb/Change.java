// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.LockMode;
import io.polylock.spi.Fencing;
import io.polylock.spi.ReadLeases;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.bson.RawBsonDocument;

/**
 * The update pipelines, each of which calculates the next {@link LockDocument} from the stored one in one atomic step.
 *
 * <p>{@code $name} is a field of the document, and {@code $$now} is the {@link StoreClock}. The other {@code $$name} are variables of the
 * request, which an {@link Update} has. A missing field is smaller than any date, so a new document is free.
 */
enum Change {
    ACQUIRE("""
            {$switch: {default: MARKED, branches: [
              {case: {$and: [IS_FREE, HAS_TOKENS]}, then: GRANTED},
              {case: IS_OWNER, then: RENEWED}]}}"""),

    RENEW("{$cond: [IS_OWNER, RENEWED, '$$ROOT']}"),

    RELEASE("{$cond: [IS_OWNER, RELEASED, '$$ROOT']}"),

    /** Keeps all waiting clients, which get no signal. */
    HAND_OVER("""
            {$switch: {default: '$$ROOT', branches: [
              {case: {$and: [IS_EXCLUSIVE, {$eq: ['$owner', '$$giver']}, HAS_TOKENS]},
               then: {$mergeObjects: [GRANTED, {waiters: '$waiters'}]}},
              {case: IS_OWNER, then: RENEWED}]}}"""),

    REVOKE("{$cond: [{$and: [IS_HELD, {$eq: [{$indexOfBytes: ['$owner', '$$hint']}, 0]}]}, RELEASED, '$$ROOT']}"),

    ACQUIRE_READ("""
            {$let: {vars: MEMBERS, in: {$switch: {default: MARKED, branches: [
              {case: '$$own', then: JOINED},
              {case: {$gt: ['$heldBackUntil', '$$now']}, then: MARKED},
              {case: {$and: [IS_FREE, HAS_TOKENS]}, then: STARTED},
              {case: {$and: [{$size: '$$others'}, {$lt: [{$size: '$$others'}, MAX_READERS]}]},
               then: {$mergeObjects: [JOINED, {waiters: REST}]}}]}}}}"""),

    RENEW_READ("{$let: {vars: MEMBERS, in: {$cond: ['$$own', JOINED, '$$ROOT']}}}"),

    RELEASE_READ("""
            {$let: {vars: MEMBERS, in: {$switch: {default: '$$ROOT', branches: [
              {case: {$and: ['$$own', {$size: '$$others'}]},
               then: {$mergeObjects: ['$$ROOT', {readers: '$$others', expires: {$max: '$$others.expires'}}]}},
              {case: '$$own', then: RELEASED}]}}}}"""),

    HOLD_BACK_READERS("""
            {$cond: [{$isArray: '$readers'},
              {$mergeObjects: ['$$ROOT', {heldBackUntil: {$max: ['$heldBackUntil', LEASE_END]}}]}, '$$ROOT']}""");

    /** Whether a call of the client waits for the lock. If none does, the pipeline is shorter, and the server parses it faster. */
    enum Client {
        WAITING,
        NOT_WAITING
    }

    @SuppressWarnings("ImmutableEnumChecker") // filled once, and a raw document cannot be changed
    private final Map<Client, RawBsonDocument> stages = new EnumMap<>(Client.class);

    Change(String next) {
        for (Client client : Client.values()) {
            String text = "{$replaceWith: {$let: {vars: {now: " + StoreClock.NOW + "}, in: {$cond: [IS_LOCK, " + next
                    + ", '$$ROOT']}}}}";
            for (Term term : Term.values()) {
                text = text.replace(term.name(), client == Client.WAITING ? term.whileWaiting : term.expression);
            }
            stages.put(client, RawBsonDocument.parse(text));
        }
    }

    /** Returns the change that does the same for an owner with this mode. */
    Change inMode(LockMode mode) {
        return mode == LockMode.WRITE
                ? this
                : switch (this) {
                    case ACQUIRE -> ACQUIRE_READ;
                    case RENEW -> RENEW_READ;
                    case RELEASE -> RELEASE_READ;
                    default -> this;
                };
    }

    /** Whether the change creates a missing document. */
    boolean isUpsert() {
        return this == ACQUIRE || this == ACQUIRE_READ;
    }

    RawBsonDocument stage(Client client) {
        return Objects.requireNonNull(stages.get(client));
    }

    /** The words in capitals. A term may use those below it. */
    private enum Term {
        /** An upsert begins with a document that has only its id. Any other document may belong to another program. */
        IS_LOCK("""
                {$or: [{$eq: [[{$type: '$expires'}, {$type: '$token'}], ['date', 'long']]},
                       {$eq: ['$$ROOT', {_id: '$_id'}]}]}"""),
        IS_OWNER("{$and: [IS_EXCLUSIVE, {$eq: ['$owner', '$$owner']}]}"),
        IS_EXCLUSIVE("{$and: [IS_HELD, {$not: {$isArray: '$readers'}}]}"),
        HAS_TOKENS("{$lt: ['$token', " + (Fencing.TOKEN_LIMIT - 1) + "]}"),

        /** The end of the caller's read lease or null, and the other readers whose leases have not ended. */
        MEMBERS("""
                {own: {$max: {$map: {input: {$filter: {input: LIVE_READERS, cond: {$eq: ['$$this.owner', '$$owner']}}},
                                     in: '$$this.expires'}}},
                 others: {$filter: {input: LIVE_READERS, cond: {$ne: ['$$this.owner', '$$owner']}}}}"""),
        LIVE_READERS("""
                {$filter: {input: {$cond: [IS_HELD, {$ifNull: ['$readers', []]}, []]},
                           cond: {$gt: ['$$this.expires', '$$now']}}}"""),
        MAX_READERS(Integer.toString(ReadLeases.MAX_READERS)),
        STARTED("""
                {$mergeObjects: [GRANTED, {label: '', readers: [{owner: '$$owner', expires: LEASE_END}], signal: NEXT_SIGNAL}]}"""),
        JOINED("""
                {$mergeObjects: [RENEWED,
                  {readers: {$concatArrays: ['$$others', [{owner: '$$owner', expires: {$max: ['$$own', LEASE_END]}}]]}}]}"""),

        GRANTED("""
                {_id: '$_id', owner: '$$owner', label: '$$label', expires: LEASE_END, keepUntil: RETENTION_END,
                 token: {$max: [{$add: ['$token', 1]}, {$multiply: [{$toLong: '$$now'}, 1000]}]},
                 waiters: BEHIND}"""),
        RENEWED("{$mergeObjects: ['$$ROOT', {expires: {$max: ['$expires', LEASE_END]}, keepUntil: RETENTION_END}]}"),
        /** The year 1970 keeps the lock free if the clock is set back. The event has {@code woken} whole, because that field is new. */
        RELEASED("""
                {$mergeObjects: ['$$ROOT', {expires: {$date: 0}, signal: NEXT_SIGNAL},
                  {$cond: ['$waiters', {woken: QUEUE, waiters: {$slice: [QUEUE, 1, MAX_WAITERS]}}, {}]}]}"""),

        MARKED("'$$ROOT'", "{$mergeObjects: ['$$ROOT', {waiters: {$slice: [QUEUE, MAX_WAITERS]}}]}"),
        /** The waiting clients. The caller is appended unless it is listed. */
        QUEUE("'$waiters'", "{$concatArrays: [LISTED, {$setDifference: [['$$client'], LISTED]}]}"),
        /** The clients behind the caller. Those ahead of it have not used their turns. */
        BEHIND("'$waiters'", "{$slice: [LISTED, {$add: [{$indexOfArray: [LISTED, '$$client']}, 1]}, MAX_WAITERS]}"),
        /** The waiting clients without the caller. */
        REST("'$waiters'", "{$filter: {input: LISTED, cond: {$ne: ['$$this', '$$client']}}}"),
        LISTED("{$ifNull: ['$waiters', []]}"),
        MAX_WAITERS("100"),

        IS_FREE("{$lte: ['$expires', '$$now']}"),
        IS_HELD("{$gt: ['$expires', '$$now']}"),
        NEXT_SIGNAL("{$add: [{$ifNull: ['$signal', 0]}, 1]}"),
        /** Never moves back, so the clock has passed the last token when the document is deleted. */
        RETENTION_END("{$max: ['$keepUntil', {$add: ['$$now', '$$ttl', '$$retention']}]}"),
        /** The clock is cut to milliseconds, so one more keeps the lock for its whole TTL. */
        LEASE_END("{$add: ['$$now', '$$ttl', 1]}");

        private final String expression;
        private final String whileWaiting;

        Term(String expression) {
            this(expression, expression);
        }

        Term(String expression, String whileWaiting) {
            this.expression = expression;
            this.whileWaiting = whileWaiting;
        }
    }
}

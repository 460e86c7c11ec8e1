// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.spi.LockName;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.util.List;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** A change of one lock, with the variables of its pipeline. */
record Update(LockName name, Change change, Change.Client client, BsonDocument variables) {

    private static final int BYTES_OF_VARIABLES = 300;

    /** Completes a {@code findAndModify}. */
    BsonDocument addTo(BsonDocument command) {
        BsonDocument literals = new BsonDocument(); // here the server would read a text that begins with $ as a field
        variables.forEach((variable, value) -> literals.put(variable, new BsonDocument("$literal", value)));
        return command.append("query", query())
                .append("update", pipeline())
                .append("let", literals)
                .append("fields", LockDocument.PROJECTION);
    }

    /** One statement of the command {@code update}. */
    BsonDocument asStatement() {
        return new BsonDocument("q", query()).append("u", pipeline()).append("c", variables);
    }

    /** Estimates the size of {@link #asStatement}. */
    int bytes() {
        return change.stage(client).getByteBuffer().remaining() + BYTES_OF_VARIABLES;
    }

    /** Whether this release would end a lease of that document. */
    boolean releases(LockDocument lock) {
        return (change == Change.RELEASE_READ ? lock.membership(owner()) : lock.ownership(owner())) == Ownership.HELD;
    }

    OwnerToken owner() {
        return OwnerToken.of(variables.getString("owner").getValue());
    }

    LockDocument documentIn(Map<String, LockDocument> byName) {
        return byName.getOrDefault(name.value(), LockDocument.MISSING);
    }

    BsonString id() {
        return new BsonString(name.value());
    }

    private BsonArray pipeline() {
        return new BsonArray(List.of(change.stage(client)));
    }

    private BsonDocument query() {
        return new BsonDocument("_id", id());
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.LockMode;
import io.polylock.spi.LockName;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.util.List;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** A change of one lock, with the variables of its pipeline. */
record Update(LockName name, Change change, Change.Client client, BsonDocument variables) {

    private static final int BYTES_OF_VARIABLES = 300;

    /** Completes a {@code findAndModify}. It returns the document after a change that can grant the lock, and before any other. */
    BsonDocument addTo(BsonDocument command) {
        BsonDocument literals = new BsonDocument(); // here the server would read a text that begins with $ as a field
        variables.forEach((variable, value) -> literals.put(variable, new BsonDocument("$literal", value)));
        return command.append("query", new BsonDocument("_id", id()))
                .append("update", pipeline())
                .append("upsert", BsonBoolean.valueOf(change.isUpsert()))
                .append("new", BsonBoolean.valueOf(change.isUpsert() || change == Change.HAND_OVER))
                .append("let", literals)
                .append("fields", LockDocument.PROJECTION);
    }

    /** One statement of the command {@code update}. */
    BsonDocument asStatement() {
        return new BsonDocument("q", new BsonDocument("_id", id()))
                .append("u", pipeline())
                .append("c", variables)
                .append("upsert", BsonBoolean.valueOf(change.isUpsert()));
    }

    /** Estimates the size of {@link #asStatement}. */
    int bytes() {
        return change.stage(client).getByteBuffer().remaining() + BYTES_OF_VARIABLES;
    }

    /** Whether the owner of this renewal or release holds the lock in that document. */
    Ownership ownership(Map<String, LockDocument> byName) {
        LockMode mode = change == Change.RENEW_READ || change == Change.RELEASE_READ ? LockMode.READ : LockMode.WRITE;
        return documentIn(byName)
                .ownership(OwnerToken.of(variables.getString("owner").getValue()), mode);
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
}

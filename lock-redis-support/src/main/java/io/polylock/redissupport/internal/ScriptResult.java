// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.LockBackendException;
import java.util.function.Supplier;

/** The result of one script among several that were sent together. */
public sealed interface ScriptResult {

    /** Returns the reply, or throws the failure. */
    Object value();

    /** The reply of the server. */
    record Reply(Object value) implements ScriptResult {}

    /** The error that took the place of a reply. */
    record Failed(LockBackendException failure) implements ScriptResult {
        @Override
        public Object value() {
            throw failure;
        }
    }

    static ScriptResult of(Supplier<Object> reply) {
        try {
            return new Reply(reply.get());
        } catch (LockBackendException e) {
            return new Failed(e);
        }
    }
}

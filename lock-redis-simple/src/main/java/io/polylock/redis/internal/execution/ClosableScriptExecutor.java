// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.redis.internal.script.Script;
import io.polylock.spi.Deadline;
import java.util.Map;

/** Rejects scripts after the backend was closed. Shared by the backend and all of its features. Thread-safe. */
public final class ClosableScriptExecutor implements ScriptExecutor {

    private final ScriptExecutor executor;
    private final String backend;
    private volatile boolean closed;

    /**
     * Wraps the executor of a backend.
     *
     * @param backend the name of the backend in messages
     */
    public ClosableScriptExecutor(ScriptExecutor executor, String backend) {
        this.executor = executor;
        this.backend = backend;
    }

    /**
     * Checks that the backend is open.
     *
     * @throws IllegalStateException if it was closed
     */
    public void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the backend " + backend + " is closed");
        }
    }

    @Override
    public Object run(Script.Call call, QueueKind queue, Deadline deadline) {
        requireOpen();
        return executor.run(call, queue, deadline);
    }

    @Override
    public Map<String, String> settings(String pattern, Deadline deadline) {
        return executor.settings(pattern, deadline);
    }

    /** The executor without the check, for cleanup that other managers depend on, and for its loss listener. */
    public ScriptExecutor unchecked() {
        return executor;
    }

    @Override
    public String serverName() {
        return executor.serverName();
    }

    @Override
    public void close() {
        closed = true;
        executor.close();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import io.polylock.spi.LockBackend;
import io.polylock.tck.NotVerifiedException;
import io.polylock.tck.UrlTck;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtendWith;

/** The test harness for the URL and the options of the command. */
@ExtendWith(StoreParameterResolver.class)
class CommandTck extends UrlTck {

    private final TestedStore store;
    private final Statements statements;

    CommandTck(Subject subject) {
        this.store = subject.store();
        this.statements = subject.statements();
    }

    /** What the command tests. */
    record Subject(TestedStore store, Statements statements) {}

    @Override
    protected Duration expiryLag() {
        return statements.expiryLag;
    }

    @Override
    protected boolean hasCounterTokens() {
        return statements.counterTokens;
    }

    @Override
    protected boolean isSingleHost() {
        return statements.singleHost;
    }

    @Override
    protected String storeUrl() {
        return store.url();
    }

    @Override
    protected LockBackend open(String url) {
        return store.open(url);
    }

    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return Optional.of(store.openWithWrongPassword()
                .orElseThrow(() -> new NotVerifiedException("the option --wrong-password")));
    }

    @Override
    protected String classPath() {
        return store.classPath();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import io.polylock.spi.LockBackend;
import io.polylock.tck.NotVerifiedException;
import io.polylock.tck.UrlTck;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtendWith;

/** The test harness for the URL and the options of the command. */
@ExtendWith(StoreParameterResolver.class)
class CommandTck extends UrlTck {

    /** For the option {@code --single-host}. */
    static final class OnSingleHost extends CommandTck {

        OnSingleHost(TestedStore store) {
            super(store);
        }

        @Override
        protected boolean isSingleHost() {
            return true;
        }
    }

    private final TestedStore store;

    CommandTck(TestedStore store) {
        this.store = store;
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

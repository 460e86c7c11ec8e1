// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.UrlTck;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The test harness for the URL of a {@link KitRun}. Its name does not end with IT, so that nothing else runs it. */
class PlainTck extends UrlTck {

    static final String URL_PARAMETER = "plain.url";

    /** The hooks of the stores that have some, by URL. */
    static final Map<String, FaultInjector> HOOKS = new ConcurrentHashMap<>();

    /** Registers the factory for the worker processes alone, because other tests of this module list all backends. */
    private static final Path SERVICES =
            Path.of(System.getProperty("polylock.root"), "tools/lock-system-tests/src/test/resources/mistakes");

    private String url = "";

    @RegisterExtension
    final BeforeEachCallback readUrl =
            test -> url = test.getConfigurationParameter(URL_PARAMETER).orElse("");

    @Override
    protected String storeUrl() {
        return url;
    }

    @Override
    protected LockBackend open(String atAddress) {
        return new PlainBackend.Factory().open(BackendUrl.parse(atAddress));
    }

    @Override
    protected Duration expiryLag() {
        return store().expiryLag();
    }

    @Override
    protected boolean hasCounterTokens() {
        return store() == Design.Store.ETCD;
    }

    private Design.Store store() {
        return Design.of(BackendUrl.parse(storeUrl())).store;
    }

    @Override
    protected String classPath() {
        return SERVICES + File.pathSeparator + super.classPath();
    }

    @Override
    protected FaultInjector faults() {
        return HOOKS.getOrDefault(url, FaultInjector.NONE);
    }
}

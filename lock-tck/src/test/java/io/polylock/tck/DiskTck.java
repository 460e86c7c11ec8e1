// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;

/** A test harness for a store that processes share. Only {@link MutantRun} runs it, so its name does not end with Test. */
class DiskTck extends LockBackendTck {

    private final DiskDefect defect = MutantRun.current().mutant().disk();
    private final Duration stall = MutantRun.current().stall().length();

    @TempDir
    private Path directory = Path.of("");

    @Override
    protected LockBackend createBackend() {
        return new DiskLockBackendFactory()
                .open(BackendUrl.parse(DiskLockBackendFactory.url(directory, defect, stall)));
    }

    @Override
    protected Optional<String> url() {
        return Optional.of(DiskLockBackendFactory.url(directory, defect, stall));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import io.polylock.spi.LockRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Opens {@code disk:directory?defect=NAME&stall=PT1S&origin=MICROS}. The stall delays the first grant. Public for the service loader. */
public final class DiskLockBackendFactory implements LockBackendFactory {

    private static final long ORIGIN_MICROS = DiskLockBackend.wallMicros() - DiskLockBackend.monotonicMicros();

    static String url(Path directory, DiskDefect defect, Duration stall) {
        return "disk:" + directory + "?defect=" + defect + "&stall=" + stall + "&origin=" + ORIGIN_MICROS;
    }

    @Override
    public Set<String> schemes() {
        return Set.of("disk");
    }

    @Override
    public LockBackend open(BackendUrl url) {
        DiskDefect defect = DiskDefect.valueOf(url.options().getOrDefault("defect", "NONE"));
        AtomicLong stallNanos = new AtomicLong(
                Duration.parse(url.options().getOrDefault("stall", "PT0S")).toNanos());
        long origin = Long.parseLong(url.options().getOrDefault("origin", "0"));
        LockBackend disk = new DiskLockBackend(Path.of(url.path()), defect, origin);
        return new DelegatingBackend(VirtualThreadDefects.add(defect, disk)) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                Acquisition answer = super.tryAcquire(request);
                if (answer instanceof Acquisition.Granted) {
                    LockSupport.parkNanos(stallNanos.getAndSet(0));
                }
                return answer;
            }
        };
    }
}

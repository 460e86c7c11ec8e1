// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import java.util.Optional;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** Starts applications as users do, and looks at their locks from outside of the locked methods. */
public final class Application {

    /** Lets a request outlast a stall of the machine. */
    public static final String PATIENT_REQUESTS = "polylock.answer-within=30s";

    private Application() {}

    /** Starts one application at a time, because each start resets the only Logback context of the JVM. */
    static synchronized ConfigurableApplicationContext start(Class<?> configuration, String... properties) {
        return new SpringApplicationBuilder(configuration)
                .web(WebApplicationType.NONE)
                .properties("spring.main.banner-mode=off", "spring.main.log-startup-info=false", PATIENT_REQUESTS)
                .properties(properties)
                .run();
    }

    /** Revokes the lock of a lease, and lets a renewal find that out at once. */
    static void lose(LockManager manager, Lease lease) {
        assertThat(manager.revoke(lease.lockName())).isPresent();
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> manager.lock(lease.lockName()).extend(lease));
        assertThat(lease.isHeld()).isFalse();
    }

    public static boolean isFree(LockManager manager, String lockName) {
        try {
            Optional<Lease> lease = manager.lock(lockName).tryAcquire();
            lease.ifPresent(Lease::close);
            return lease.isPresent();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}

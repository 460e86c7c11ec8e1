// SPDX-License-Identifier: Apache-2.0
package io.polylock.shedlock;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.LockingTaskExecutor;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A process with a scheduled job. Each line of its input is a tick of the schedule, and names the job. The process
 * answers whether it ran the job.
 */
final class JobProcess {

    static final String FAST = "fast";
    static final String HANGING = "hanging";
    static final String MIGRATING = "migrating";
    static final String RAN = "ran";
    static final String SKIPPED = "skipped";
    static final String STARTED = "started";

    /** Longer than the processes need to ask for the lock one after another. */
    private static final Duration AT_LEAST = Duration.ofSeconds(2);

    private static final Duration AT_MOST = Duration.ofSeconds(5);

    private JobProcess() {}

    /** Takes the URL of the store, and for a migration that of the database of the old provider. */
    public static void main(String[] arguments) throws Throwable {
        ManagerOptions options = ManagerOptions.DEFAULTS.withAnswerWithin(Duration.ofSeconds(10));
        try (LockManager locks = LockManager.open(arguments[0], options);
                BufferedReader ticks = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            LockProvider provider = new PolylockLockProvider(locks);
            if (arguments.length > 1) {
                provider = new MigratingLockProvider(oldProvider(arguments[1]), provider);
            }
            LockingTaskExecutor executor = new DefaultLockingTaskExecutor(provider);
            for (String job = ticks.readLine(); job != null; job = ticks.readLine()) {
                boolean hangs = job.equals(HANGING) || job.equals(MIGRATING);
                Duration atMost = job.equals(MIGRATING) ? Duration.ofHours(1) : AT_MOST;
                LockingTaskExecutor.TaskWithResult<String> task = () -> hangs ? hang(ticks) : RAN;
                LockConfiguration configuration = ProviderRules.job(job, atMost, hangs ? Duration.ZERO : AT_LEAST);
                boolean ran = executor.executeWithLock(task, configuration).wasExecuted();
                System.out.println(ran ? RAN : SKIPPED);
            }
        }
    }

    /** Blocks until the parent process closes the input or kills this process. */
    private static String hang(BufferedReader ticks) throws Exception {
        System.out.println(STARTED);
        return String.valueOf(ticks.readLine());
    }

    static LockProvider oldProvider(String url) {
        PGSimpleDataSource database = new PGSimpleDataSource();
        database.setUrl(url);
        return new JdbcTemplateLockProvider(database);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.process;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.tck.NotVerifiedException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The agent must work on the JDK of the build, and a worker whose clock it has not shifted must not make a rule pass. */
class ShiftedWorkersTest {

    private static final Duration BEHIND = Duration.ofHours(-3);

    @Test
    void theAgentShiftsEveryWallClock(@TempDir Path directory) throws IOException {
        try (WorkerProcess worker = start(List.of(WallClockAgent.jvmOption(directory, BEHIND)))) {
            assertThatCode(worker::awaitStart).doesNotThrowAnyException();
            assertThatCode(() -> worker.requireWallClockOffset(BEHIND)).doesNotThrowAnyException();
        }
    }

    @Test
    void aWorkerWithTheClockOfTheMachineVerifiesNothing() {
        try (WorkerProcess worker = start(List.of())) {
            assertThatThrownBy(() -> worker.requireWallClockOffset(BEHIND)).isInstanceOf(NotVerifiedException.class);
        }
    }

    private static WorkerProcess start(List<String> jvmOptions) {
        return WorkerProcess.start(1, jvmOptions, System.getProperty("java.class.path"), "memory:shifted");
    }
}

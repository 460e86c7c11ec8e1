// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.event;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent.UndoStep;
import io.polylock.LockEvent.WokenBy;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.RecordingListener;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import jdk.jfr.EventType;
import jdk.jfr.Recording;
import jdk.jfr.Timespan;
import jdk.jfr.ValueDescriptor;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class JfrGateTest {

    private static final LockName NAME = new LockName("flight");

    @TempDir
    private Path directory;

    private final EventPublisher eventPublisher = EventPublisher.of(List.of(), LockClock.system());

    private List<RecordedEvent> recorded(Recording recording) throws IOException {
        recording.stop();
        Path file = directory.resolve("flight.jfr");
        recording.dump(file);
        return RecordingFile.readAllEvents(file).stream()
                .filter(event -> event.getEventType().getName().startsWith("io.polylock."))
                .filter(event -> event.getString("lockName").equals(NAME.value()))
                .toList();
    }

    private static RecordedEvent one(List<RecordedEvent> events, String name) {
        return events.stream()
                .filter(event -> event.getEventType().getName().equals("io.polylock." + name))
                .reduce((_, _) -> {
                    throw new AssertionError("two of " + name);
                })
                .orElseThrow();
    }

    private void publishAll() {
        eventPublisher.acquired(NAME, 5_000_000, WokenBy.SIGNAL, OptionalLong.of(42), 6);
        eventPublisher.contended(NAME, Optional.of(Duration.ofSeconds(7)));
        eventPublisher.timedOut(NAME, 3_000_000);
        eventPublisher.failed(NAME, Outcome.REFUSED, 17_000_000);
        eventPublisher.renewed(NAME, 19_000_000, Duration.ofSeconds(30), 7);
        eventPublisher.lost(NAME, LossCause.TAKEN, 11_000_000, 8);
        eventPublisher.released(NAME, ReleaseOutcome.UNKNOWN, 13_000_000, 9);
        eventPublisher.undo(NAME, UndoStep.GIVEN_UP);
        eventPublisher.signalGap(NAME);
    }

    @Test
    void recordsEveryEventWithItsValues() throws IOException {
        try (Recording recording = new Recording()) {
            recording.start();
            publishAll();
            List<RecordedEvent> events = recorded(recording);

            RecordedEvent acquired = one(events, "Acquired");
            assertThat(acquired.getDuration("waited")).isEqualTo(Duration.ofMillis(5));
            assertThat(acquired.getString("wokenBy")).isEqualTo("SIGNAL");
            assertThat(acquired.getLong("fencingToken")).isEqualTo(42);
            assertThat(acquired.getLong("leaseId")).isEqualTo(6);
            assertThat(acquired.getThread().getJavaName())
                    .isEqualTo(Thread.currentThread().getName());
            assertThat(one(events, "Contended").getDuration("freeIn")).isEqualTo(Duration.ofSeconds(7));
            assertThat(one(events, "TimedOut").getDuration("waited")).isEqualTo(Duration.ofMillis(3));
            assertThat(one(events, "Failed").getString("outcome")).isEqualTo("REFUSED");
            assertThat(one(events, "Failed").getDuration("waited")).isEqualTo(Duration.ofMillis(17));
            assertThat(one(events, "Renewed").getDuration("margin")).isEqualTo(Duration.ofMillis(19));
            assertThat(one(events, "Renewed").getDuration("ttl")).isEqualTo(Duration.ofSeconds(30));
            assertThat(one(events, "Renewed").getLong("leaseId")).isEqualTo(7);
            assertThat(one(events, "Lost").getString("cause")).isEqualTo("TAKEN");
            assertThat(one(events, "Lost").getLong("leaseId")).isEqualTo(8);
            assertThat(one(events, "Lost").getDuration("held")).isEqualTo(Duration.ofMillis(11));
            assertThat(one(events, "Released").getString("outcome")).isEqualTo("UNKNOWN");
            assertThat(one(events, "Released").getDuration("held")).isEqualTo(Duration.ofMillis(13));
            assertThat(one(events, "Released").getLong("leaseId")).isEqualTo(9);
            assertThat(one(events, "Undo").getString("step")).isEqualTo("GIVEN_UP");
            assertThat(one(events, "SignalGap").getStackTrace()).isNull();
            assertThat(events).hasSize(9).allSatisfy(event -> {
                EventType type = event.getEventType();
                assertThat(type.getLabel()).isNotBlank();
                assertThat(type.getDescription()).isNotBlank();
                assertThat(type.getCategoryNames()).containsExactly("Polylock");
                assertThat(event.getStackTrace()).isNull();
            });
        }
    }

    @Test
    void anUnknownDurationIsRecordedAsNotAvailable() throws IOException {
        try (Recording recording = new Recording()) {
            recording.start();
            eventPublisher.contended(NAME, Optional.empty());
            RecordedEvent contended = one(recorded(recording), "Contended");
            assertThat(contended.toString()).contains("freeIn = N/A");
        }
    }

    @Test
    void eachDurationIsRecordedAsATimespan() throws IOException {
        try (Recording recording = new Recording()) {
            recording.start();
            publishAll();
            assertThat(recorded(recording).stream()
                            .flatMap(event -> event.getEventType().getFields().stream())
                            .filter(field -> field.getAnnotation(Timespan.class) != null)
                            .map(ValueDescriptor::getName))
                    .contains("waited", "freeIn", "margin", "ttl", "held");
        }
    }

    @Test
    void recordsTheEventsOfAManagerWithoutConfiguration() throws Exception {
        try (Recording recording = new Recording();
                LockManager locks = LockManager.open("memory:flight")) {
            recording.start();
            locks.lock(NAME.value()).acquire(Duration.ofSeconds(30)).close();
            List<RecordedEvent> events = recorded(recording);
            assertThat(events)
                    .extracting(event -> event.getEventType().getName())
                    .containsExactly("io.polylock.Acquired", "io.polylock.Released");
        }
    }

    @Test
    void doesNotRecordDisabledEvents() throws IOException {
        try (Recording recording = new Recording()) {
            recording.disable("io.polylock.Acquired");
            recording.start();
            publishAll();
            assertThat(recorded(recording))
                    .extracting(event -> event.getEventType().getName())
                    .hasSize(8)
                    .doesNotContain("io.polylock.Acquired");
        }
    }

    /** A program that runs in another JVM, without the module {@code jdk.jfr}. */
    static final class WithoutTheModule {

        private WithoutTheModule() {}

        public static void main(String[] args) throws InterruptedException {
            if (ModuleLayer.boot().findModule("jdk.jfr").isPresent()) {
                throw new IllegalStateException("the module is there");
            }
            RecordingListener listener = new RecordingListener();
            io.polylock.ManagerOptions options = io.polylock.ManagerOptions.DEFAULTS.withListener(listener);
            try (LockManager locks = LockManager.open("memory:without", options)) {
                locks.lock("a").acquire(Duration.ofSeconds(30)).close();
            }
            System.out.println("listener " + listener.events.size());
        }
    }

    @Test
    void locksAndListenersWorkWithoutTheFlightRecorderModule() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--limit-modules",
                        "java.base,java.logging",
                        "-cp",
                        location(LockManager.class)
                                + File.pathSeparator
                                + location(JfrGate.class)
                                + File.pathSeparator
                                + location(JfrGateTest.class),
                        WithoutTheModule.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("out").toFile())
                .start();
        try {
            assertThat(process.waitFor(50, TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(Files.readString(directory.resolve("out"))).isEqualToIgnoringNewLines("listener 2");
    }

    private static String location(Class<?> type) throws Exception {
        URI location = type.getProtectionDomain().getCodeSource().getLocation().toURI();
        return Path.of(location).toString();
    }
}

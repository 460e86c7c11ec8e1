// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.process;

import java.io.IOException;
import java.io.InputStream;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.ProtectionDomain;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.jspecify.annotations.Nullable;

/**
 * A Java agent that shifts the wall clock of its JVM. The JDK reads this clock by two native methods, and the agent redirects
 * their calls to its own methods with the same names. It does not affect native libraries or the monotonic clock.
 */
public final class WallClockAgent implements ClassFileTransformer {

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long NANOS_PER_SECOND = 1_000_000_000;

    private static final String NAME = internalName(WallClockAgent.class);

    /** These classes pass deadlines to the operating system, whose clock is not shifted. */
    private static final String UNSHIFTED = "java/util/concurrent/";

    /** The shifted wall clock minus the monotonic clock. */
    private static volatile long originNanos;

    private final CallRedirection redirection = new CallRedirection(
            List.of("java/lang/System.currentTimeMillis", "jdk/internal/misc/VM.getNanoTimeAdjustment"), NAME);

    private WallClockAgent() {}

    /**
     * Writes the jar of the agent, and returns the option that starts a JVM with it.
     *
     * @param directory the directory for the jar
     * @param offset the distance of the wall clock from that of the machine
     * @throws IOException if the jar cannot be written
     */
    public static String jvmOption(Path directory, Duration offset) throws IOException {
        Path jar = Files.createTempFile(directory, "wall-clock", ".jar");
        Manifest manifest = new Manifest();
        Attributes attributes = manifest.getMainAttributes();
        attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        attributes.putValue("Premain-Class", WallClockAgent.class.getName());
        attributes.putValue("Boot-Class-Path", jar.getFileName().toString()); // the JDK's classes call the agent too
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest)) {
            for (Class<?> type : List.of(WallClockAgent.class, CallRedirection.class)) {
                String file = internalName(type) + ".class";
                out.putNextEntry(new JarEntry(file));
                try (InputStream in = Objects.requireNonNull(type.getResourceAsStream("/" + file), file)) {
                    in.transferTo(out);
                }
            }
        }
        return "-javaagent:" + jar + "=" + offset.toMillis();
    }

    private static String internalName(Class<?> type) {
        return type.getName().replace('.', '/');
    }

    /** Starts the agent. The JVM calls this method before it loads the classes for dates and times. */
    public static void premain(String offsetMillis, Instrumentation instrumentation) {
        originNanos = (System.currentTimeMillis() + Long.parseLong(offsetMillis)) * NANOS_PER_MILLI - System.nanoTime();
        instrumentation.addTransformer(new WallClockAgent());
    }

    /** Replaces {@link System#currentTimeMillis}. */
    public static long currentTimeMillis() {
        return getNanoTimeAdjustment(0) / NANOS_PER_MILLI;
    }

    /** Replaces the clock of {@code java.time}: returns the nanoseconds since a second of the epoch. */
    public static long getNanoTimeAdjustment(long epochSecond) {
        return originNanos + System.nanoTime() - epochSecond * NANOS_PER_SECOND;
    }

    @Override
    public byte @Nullable [] transform(
            @Nullable ClassLoader loader,
            @Nullable String name,
            @Nullable Class<?> redefined,
            @Nullable ProtectionDomain domain,
            byte[] classFile) {
        return name != null && name.startsWith(UNSHIFTED)
                ? null
                : redirection.applyTo(classFile).orElse(null);
    }
}

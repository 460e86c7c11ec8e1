// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.LockBackendFactory;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the jar in an empty directory, with a backend in another jar. */
@Tag("tools")
class TckJarIT {

    private static final Path JAR = Path.of("target", "lock-tck-all.jar").toAbsolutePath();

    @TempDir
    private Path directory;

    @Test
    void itRunsTheKitOnABackendInAFurtherJar() throws Exception {
        Path lib = Files.createDirectory(directory.resolve("lib"));
        Path further = jar(lib.resolve("wrong.jar"), WrongLockBackend.class, WrongLockBackendFactory.class);

        for (String classPath : List.of(further.toString(), "lib/*")) {
            Output output = run("careless:x", "--classpath", classPath, "--rules", "ACQ-1,REL-2");

            assertThat(output.text())
                    .contains("Backend   io.polylock.tck.cli.WrongLockBackend")
                    .contains("passed          ACQ-1", "failed          REL-2")
                    .doesNotContain("\033", "\r");
            assertThat(output.exitCode()).isEqualTo(1);
        }
    }

    @Test
    void itConformsAloneAndLeavesNoFile() throws Exception {
        Output output = run("memory:x", "--rules", "ACQ-1");

        assertThat(output.text()).contains("Polylock  ").doesNotContain("not packaged");
        assertThat(output.exitCode()).isZero();
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files).isEmpty();
        }
    }

    @Test
    void itNamesWhatItCanOpen() throws Exception {
        Output output = run("careless:x");

        assertThat(output.text())
                .startsWith(
                        "no backend on the class path opens careless URLs; found: memory, mongodb, mongodb+srv, redis");
        assertThat(output.exitCode()).isEqualTo(2);
    }

    @Test
    void itHasTheLicencesOfAllThatIsInItAndNoSignatures() throws IOException {
        try (JarFile jar = new JarFile(JAR.toFile())) {
            assertThat(jar.stream().map(ZipEntry::getName))
                    .contains("META-INF/LICENSE-polylock", "META-INF/LICENSE.md", "META-INF/NOTICE.txt")
                    .noneMatch(name -> name.matches(".*module-info\\.class|META-INF/.*\\.(SF|DSA|RSA)"));
            assertThat(text(jar, "META-INF/LICENSE.txt")).contains("Apache License", "QOS.ch");
            assertThat(text(jar, "META-INF/LICENSE-redis-clients")).contains("Jedis", "redis-authx-core");
            assertThat(text(jar, "META-INF/LICENSE-mongodb-driver")).contains("MongoDB, Inc.", "tls-channel");
        }
    }

    @Test
    void anOlderJavaCanLoadItsMainClass() throws IOException {
        try (JarFile jar = new JarFile(JAR.toFile())) {
            String main = jar.getManifest().getMainAttributes().getValue("Main-Class");
            byte[] code = jar.getInputStream(jar.getEntry(main.replace('.', '/') + ".class"))
                    .readAllBytes();

            assertThat(ClassFile.of().parse(code).majorVersion()).isEqualTo(ClassFile.JAVA_11_VERSION);
        }
    }

    private record Output(int exitCode, String text) {}

    private Output run(String... arguments) throws Exception {
        List<String> command = Stream.concat(
                        Stream.of(
                                Path.of(System.getProperty("java.home"), "bin", "java")
                                        .toString(),
                                "-jar",
                                JAR.toString()),
                        Stream.of(arguments))
                .toList();
        Path text = Files.createTempFile("tck-jar", ".txt");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(text.toFile())
                .start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("it ends").isTrue();
            return new Output(process.exitValue(), Files.readString(text));
        } finally {
            process.destroyForcibly();
            Files.delete(text);
        }
    }

    private static Path jar(Path file, Class<?>... classes) throws IOException {
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(file))) {
            for (Class<?> type : classes) {
                String name = type.getName().replace('.', '/') + ".class";
                jar.putNextEntry(new ZipEntry(name));
                try (InputStream in = Objects.requireNonNull(type.getResourceAsStream("/" + name))) {
                    in.transferTo(jar);
                }
            }
            jar.putNextEntry(new ZipEntry("META-INF/services/" + LockBackendFactory.class.getName()));
            jar.write(WrongLockBackendFactory.class.getName().getBytes(UTF_8));
        }
        return file;
    }

    private static String text(JarFile jar, String name) throws IOException {
        try (InputStream in = jar.getInputStream(jar.getEntry(name))) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }
}

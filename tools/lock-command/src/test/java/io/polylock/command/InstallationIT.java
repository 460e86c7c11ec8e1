// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.command.InstalledCommand.Result;
import io.polylock.servers.RedisServer;
import io.polylock.spi.LockBackendFactory;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Installs the two files in an empty directory. */
@Tag("tools")
class InstallationIT {

    private static final long LARGEST_JAR = 23_000_000;

    @TempDir
    private Path directory;

    @Test
    void twoFilesAndALinkAreEnough() throws Exception {
        Path library = Files.createDirectories(directory.resolve("lib/polylock"));
        for (String file : List.of("polylock", "polylock.jar")) {
            Files.copy(InstalledCommand.DIRECTORY.resolve(file), library.resolve(file));
        }
        assertThat(library.resolve("polylock").toFile().setExecutable(true)).isTrue();
        Path programs = Files.createDirectory(directory.resolve("bin"));
        Files.createSymbolicLink(programs.resolve("polylock"), Path.of("../lib/polylock/polylock"));

        assertThat(printed("bin/polylock", "--version")).matches("polylock [0-9]+\\.[0-9]+.*\n");
        assertThat(printed("bin/polylock"))
                .contains("Usage: polylock", "run", "ls", "release", "quorum", "Examples:")
                .doesNotContain("\033");
        assertThat(printed("bin/polylock", "run", "--help")).contains("cron", "systemd", "Kubernetes", "124");
        assertThat(printed(java(), "-jar", "lib/polylock/polylock.jar", "--version"))
                .startsWith("polylock ");
    }

    @Test
    void theScriptSaysWhatIsMissing() throws Exception {
        Files.copy(InstalledCommand.DIRECTORY.resolve("polylock"), directory.resolve("polylock"));

        assertThat(printed("sh", "polylock", "ls")).startsWith("polylock: needs polylock.jar in the directory ");
    }

    @ParameterizedTest
    @CsvSource({"1.8.0_401-b10, 8", "17.0.1+12, 17", "24+36, 24"})
    void theScriptRefusesAnOlderJava(String fullVersion, int version) throws IOException {
        Path java = Files.createDirectory(directory.resolve("bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\necho 'openjdk full version \"" + fullVersion + "\"' >&2\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();

        try (InstalledCommand polylock = new InstalledCommand(directory, "")) {
            assertThat(polylock.start(builder -> builder.environment().put("JAVA_HOME", directory.toString()), "ls")
                            .result())
                    .isEqualTo(new Result(
                            125,
                            "",
                            "polylock: needs Java 25 or newer, but " + java + " is version " + version
                                    + "; set JAVA_HOME to a newer one\n"));
        }
    }

    @Test
    void anOlderJavaCanLoadTheMainClassOfTheJar() throws IOException {
        try (JarFile jar =
                new JarFile(InstalledCommand.DIRECTORY.resolve("polylock.jar").toFile())) {
            String main = jar.getManifest().getMainAttributes().getValue("Main-Class");
            byte[] code = jar.getInputStream(jar.getEntry(main.replace('.', '/') + ".class"))
                    .readAllBytes();

            assertThat(ClassFile.of().parse(code).majorVersion()).isEqualTo(ClassFile.JAVA_11_VERSION);
        }
    }

    @Test
    void runAndLsUseThePreparedCacheAndIgnoreAStaleOrBrokenOne() {
        try (RedisServer server = RedisServer.start();
                InstalledCommand polylock = new InstalledCommand(directory, server.url())) {
            assertThat(polylock.script("cp \"$polylock\" \"$polylock.jar\" . && ./polylock --prepare")
                            .result())
                    .isEqualTo(new Result(0, "", ""));

            String both = "./polylock run cache echo ran && ./polylock ls";
            Result success = new Result(0, "ran\n", "polylock: no lock is held\n");
            // In this mode Java does not start unless it can use the cache.
            assertThat(polylock.script("export POLYLOCK_JAVA_OPTIONS=-XX:AOTMode=on; " + both)
                            .result())
                    .isEqualTo(success);
            assertThat(polylock.script("export POLYLOCK_JAVA_OPTIONS=-Xshare:off; " + both)
                            .result())
                    .isEqualTo(success);
            assertThat(polylock.script("touch -t 202001010000 polylock.jar; " + both)
                            .result())
                    .isEqualTo(success);
            assertThat(polylock.script("echo broken >polylock.aot; " + both).result())
                    .isEqualTo(success);
        }
    }

    @Test
    void aFailedPreparationPrintsOnlyItsReasonAndKeepsTheFormerCache() {
        try (InstalledCommand polylock = new InstalledCommand(directory, "")) {
            Result result = polylock.script("cp \"$polylock\" \"$polylock.jar\" . && echo former >polylock.aot"
                            + " && POLYLOCK_JAVA_OPTIONS=-Dpassword=hush ./polylock --prepare")
                    .result();

            assertThat(result.code()).isEqualTo(125);
            assertThat(result.out() + result.err())
                    .startsWith("polylock: no store")
                    .hasLineCount(1);
            assertThat(directory.resolve("polylock.aot")).hasContent("former");
            assertThat(directory).isDirectoryNotContaining("glob:**.aot?*");
        }
    }

    @Test
    void theJarIsSmallAndHasAllBackendsAndLicences() throws IOException {
        Path file = InstalledCommand.DIRECTORY.resolve("polylock.jar");
        assertThat(Files.size(file)).isLessThan(LARGEST_JAR);
        try (JarFile jar = new JarFile(file.toFile())) {
            assertThat(text(jar, "META-INF/services/" + LockBackendFactory.class.getName()))
                    .contains("Memory", "Redis", "Redisson", "Redlock", "Jdbc", "Mongo");
            assertThat(text(jar, "META-INF/services/io.polylock.internal.EngineProvider"))
                    .contains("io.polylock.engine");
            assertThat(text(jar, "META-INF/services/java.sql.Driver")).contains("org.postgresql.Driver");
            assertThat(jar.stream().map(ZipEntry::getName))
                    .contains("META-INF/LICENSE-polylock", "META-INF/LICENSE-redis-clients", "META-INF/LICENSE-kryo")
                    .contains("META-INF/LICENSE-mongodb-driver")
                    .noneMatch(name -> name.matches(".*module-info\\.class|META-INF/.*\\.(SF|DSA|RSA)"))
                    .noneMatch(name -> name.startsWith("org/junit") || name.startsWith("io/polylock/servers"))
                    .noneMatch(name -> name.startsWith("com/mysql") || name.startsWith("org/mariadb"));
        }
    }

    private static String java() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }

    private static String text(JarFile jar, String name) throws IOException {
        try (InputStream in = jar.getInputStream(jar.getEntry(name))) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private String printed(String... command) throws Exception {
        Path output = Files.createTempFile("polylock-installation", ".txt");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process process = builder.start();
        try {
            assertThat(process.waitFor(InstalledCommand.LIMIT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
            Files.delete(output);
        }
    }
}

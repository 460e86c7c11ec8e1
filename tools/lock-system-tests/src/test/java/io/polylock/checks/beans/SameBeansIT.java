// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks.beans;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the bean definitions of applications and test slices without and with the starter. Needs Maven, and network
 * access the first time.
 */
@Tag("versions")
class SameBeansIT {

    private static final String PROXY_CREATOR = "org.springframework.aop.config.internalAutoProxyCreator";
    private static final String TRANSACTION_ADVISOR =
            "org.springframework.transaction.config.internalTransactionAdvisor";
    private static final String INNER_ADVISOR = "polylockInnerAdvisor";

    /** The modules without the clients that they bring, so that each stack has its own versions of them. */
    private static final Pattern POLYLOCK = Pattern.compile(
            ".*(lock-(api|engine|jdbc|redis-simple|redisson|micrometer|shedlock|spring-boot-starter)|shedlock-core)\\b.*");

    @TempDir
    private Path directory;

    @TestFactory
    Stream<DynamicTest> theStarterOnlyAddsItsOwnBeans() throws Exception {
        List<Stack> stacks = Stack.all();
        resolve(stacks);
        run(listingCommand(stacks));
        return stacks.stream()
                .flatMap(stack -> configurations(stack).stream()
                        .map(configuration -> DynamicTest.dynamicTest(
                                stack.name() + " " + configuration.replaceAll(".*[.$]", ""),
                                () -> compare(stack, configuration))));
    }

    private void compare(Stack stack, String configuration) throws IOException {
        List<String> without =
                new ArrayList<>(Files.readAllLines(directoryOf(stack).resolve(configuration + ".without")));
        List<String> with = Files.readAllLines(directoryOf(stack).resolve(configuration + ".with"));
        List<String> others = new ArrayList<>(with);
        others.removeIf(line -> line.startsWith("polylock") || line.contains("io.polylock.spring."));
        // The starter adds the proxy creator if there is none yet. Its position has no effect, because it has an order.
        assertThat(proxiesClasses(with)).as("proxies classes").isEqualTo(proxiesClasses(without));
        Stream.of(others, without).forEach(lines -> lines.removeIf(line -> line.startsWith(PROXY_CREATOR)));
        assertThat(others).as(stack.name() + " " + configuration).containsExactlyElementsOf(without);

        List<String> names = names(with);
        if (stack.slices().contains(configuration)) {
            assertThat(names).contains("polylockAdvisor", "polylockSliceManager");
        } else {
            assertThat(names).contains("polylockAdvisor", "polylockManager").containsAll(stack.ownBeans());
        }
        if (configuration.equals(Applications.WithLater.class.getName())) {
            assertThat(names).contains("polylockUser");
        }
        if (names.contains(TRANSACTION_ADVISOR) && names.contains(INNER_ADVISOR)) {
            assertThat(names).containsSubsequence(TRANSACTION_ADVISOR, INNER_ADVISOR);
        }
    }

    private static boolean proxiesClasses(List<String> listing) {
        return listing.stream().anyMatch(line -> line.contains(BeanListing.PROXIES_CLASSES));
    }

    private static List<String> names(List<String> listing) {
        return listing.stream()
                .map(line -> line.substring(0, line.indexOf(": ")))
                .toList();
    }

    private static List<String> configurations(Stack stack) {
        return Stream.concat(Applications.NAMES.stream(), stack.slices().stream())
                .toList();
    }

    private Path directoryOf(Stack stack) {
        return directory.resolve(stack.name());
    }

    /** One build with a module for each stack, because Maven takes seconds to start. */
    private void resolve(List<Stack> stacks) throws IOException, InterruptedException {
        StringBuilder modules = new StringBuilder();
        for (Stack stack : stacks) {
            Path module = Files.createDirectory(directoryOf(stack));
            Files.writeString(module.resolve("pom.xml"), stack.pom());
            Files.write(module.resolve(ListingProcess.CONFIGURATIONS), configurations(stack));
            modules.append("<module>").append(stack.name()).append("</module>");
        }
        Files.writeString(
                directory.resolve("pom.xml"),
                "<project><modelVersion>4.0.0</modelVersion><groupId>example</groupId><artifactId>stacks</artifactId>"
                        + "<version>1</version><packaging>pom</packaging><modules>" + modules + "</modules></project>");
        Files.writeString(
                Files.createDirectory(directory.resolve(".mvn")).resolve("jvm.config"), "-XX:TieredStopAtLevel=1");
        run(List.of("mvn", "-q", "-B", "dependency:build-classpath", "-Dmdep.outputFile=" + ListingProcess.CLASS_PATH));
    }

    private List<String> listingCommand(List<Stack> stacks) {
        String polylock = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(POLYLOCK.asMatchPredicate())
                .collect(Collectors.joining(File.pathSeparator));
        URL tests = ListingProcess.class.getProtectionDomain().getCodeSource().getLocation();
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                Path.of(URI.create(tests.toString())).toString(),
                ListingProcess.class.getName(),
                polylock));
        stacks.forEach(stack -> command.add(directoryOf(stack).toString()));
        return command;
    }

    private void run(List<String> command) throws IOException, InterruptedException {
        Path output = Files.createTempFile(directory, "output", "");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(10, TimeUnit.MINUTES)).as("ended").isTrue();
            assertThat(process.exitValue()).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }
}

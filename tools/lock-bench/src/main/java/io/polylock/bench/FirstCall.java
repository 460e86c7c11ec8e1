// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import com.mongodb.ConnectionString;
import io.polylock.bench.FirstCallPrograms.FirstGrant;
import io.polylock.bench.FirstCallPrograms.FirstOfJdbc;
import io.polylock.bench.FirstCallPrograms.FirstOfJedis;
import io.polylock.bench.FirstCallPrograms.FirstOfMongoDb;
import io.polylock.bench.FirstCallPrograms.FirstOfRedisson;
import io.polylock.spi.BackendUrl;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures the processor time of a fresh JVM until its first grant, and until the first command of the same client without Polylock.
 *
 * @param url the URL for Polylock
 * @param jars an expression for the beginnings of the names of the jars that an application on this store has
 * @param bare the program without Polylock
 * @param bareArguments its arguments after the name
 */
record FirstCall(String url, String jars, Class<?> bare, List<String> bareArguments) {

    private static final int LONGEST_SECONDS = 60;
    private static final String JEDIS =
            "lock-redis-simple|lock-redis-support|jedis|commons-pool2|gson|json-2|redis-authx";
    private static final String REDISSON =
            "lock-redisson|lock-redis-support|redisson|netty|kryo|objenesis|minlog|reflectasm|jackson|snakeyaml|react|rxjava|byte-buddy|jodd|cache-api";
    private static final String JDBC = "lock-jdbc|HikariCP|jdbi3|geantyref|postgresql";

    static FirstCall of(Candidate candidate, String url) {
        return switch (candidate.store()) {
            case REDIS ->
                candidate == Candidate.POLYLOCK_REDISSON
                        ? new FirstCall(
                                url.replaceFirst("^redis", "redisson"), REDISSON, FirstOfRedisson.class, List.of(url))
                        : new FirstCall(url, JEDIS, FirstOfJedis.class, List.of(url));
            case QUORUM ->
                new FirstCall(
                        url,
                        JEDIS + "|lock-redlock",
                        FirstOfJedis.class,
                        BackendUrl.parse(url).hosts().stream()
                                .map(host -> "redis://" + host)
                                .toList());
            case POSTGRESQL -> new FirstCall(url, JDBC, FirstOfJdbc.class, List.of(url));
            case MYSQL ->
                new FirstCall(
                        url,
                        JDBC + (url.startsWith("jdbc:mariadb") ? "|mariadb-java" : "|mysql-connector"),
                        FirstOfJdbc.class,
                        List.of(url));
            case MONGODB ->
                new FirstCall(
                        url,
                        "lock-mongodb|mongodb-driver|bson",
                        FirstOfMongoDb.class,
                        List.of(url, Objects.requireNonNull(new ConnectionString(url).getDatabase())));
        };
    }

    /** Returns the means of this number of JVMs of each program, which take turns. */
    Map<Metric, Double> measure(int starts) throws IOException, InterruptedException {
        double polylock = 0;
        double client = 0;
        for (int start = 0; start < starts; start++) {
            polylock += millis(FirstGrant.class, List.of(url)) / starts;
            client += millis(bare, bareArguments) / starts;
        }
        return Map.of(
                Metric.FIRST_GRANT,
                polylock,
                Metric.FIRST_COMMAND,
                client,
                Metric.FIRST_DIFFERENCE,
                polylock - client,
                Metric.FIRST_RATIO,
                polylock / client);
    }

    private double millis(Class<?> program, List<String> arguments) throws IOException, InterruptedException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(List.of(java, "-cp", classPath(), program.getName()));
        command.add("first-" + UUID.randomUUID());
        command.addAll(arguments);
        Process jvm = new ProcessBuilder(command).redirectErrorStream(true).start();
        Future<?> watchdog = CompletableFuture.runAsync(
                jvm::destroyForcibly, CompletableFuture.delayedExecutor(LONGEST_SECONDS, TimeUnit.SECONDS));
        try (BufferedReader output = jvm.inputReader()) {
            List<String> lines = new ArrayList<>();
            for (String line = output.readLine(); line != null && !line.equals("false"); line = output.readLine()) {
                if (line.equals("true")) {
                    return jvm.info().totalCpuDuration().orElseThrow().toMillis();
                }
                lines.add(line);
            }
            throw new IllegalStateException(program.getSimpleName() + " did not get its lock: " + lines);
        } finally {
            watchdog.cancel(false);
            jvm.destroyForcibly().waitFor(LONGEST_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** Leaves out the other jars of the benchmark, because a search for a driver or a logger opens all of them. */
    private String classPath() {
        Pattern wanted = Pattern.compile("lock-bench|lock-api|lock-engine|slf4j-api|" + jars);
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> Files.isDirectory(Path.of(entry))
                        || wanted.matcher(Path.of(entry).getFileName().toString())
                                .lookingAt())
                .collect(Collectors.joining(File.pathSeparator));
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import io.polylock.servers.ChildJvm;
import io.polylock.servers.testing.Eventually;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A process of the application, on a free port of 127.0.0.1. Thread-safe. */
final class ServiceProcess implements AutoCloseable {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration START_LIMIT = Duration.ofMinutes(3);
    private static final List<String> JVM_OPTIONS = List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m");
    private static final Pattern STARTED = Pattern.compile("Tomcat started on port (\\d+)");

    private static final HttpClient CLIENT = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(LIMIT)
            .build();

    private final ChildJvm jvm;
    private final List<String> log = new CopyOnWriteArrayList<>();
    private final Thread logReader;

    private ServiceProcess(ChildJvm jvm) {
        this.jvm = jvm;
        this.logReader = jvm.read(log::add, () -> {});
    }

    /** Starts a process, and does not wait until it is ready. */
    static ServiceProcess start(List<String> properties) {
        List<String> arguments = new ArrayList<>(List.of("--server.address=127.0.0.1", "--server.port=0"));
        properties.forEach(property -> arguments.add("--" + property));
        return new ServiceProcess(ChildJvm.start(
                JVM_OPTIONS, ServiceUntilInputEnds.class, arguments, builder -> builder.redirectErrorStream(true)));
    }

    /** Waits until the process accepts requests. */
    void awaitReady() {
        Eventually.until(START_LIMIT, () -> port().isPresent() || !jvm.process().isAlive());
        if (port().isEmpty()) {
            throw new AssertionError("the process has ended:\n" + log());
        }
    }

    CompletableFuture<HttpResponse<String>> post(String path, String json) {
        return CLIENT.sendAsync(
                request(path)
                        .header("Content-Type", "application/json")
                        .POST(BodyPublishers.ofString(json))
                        .build(),
                BodyHandlers.ofString());
    }

    CompletableFuture<HttpResponse<String>> get(String path) {
        return CLIENT.sendAsync(request(path).build(), BodyHandlers.ofString());
    }

    CompletableFuture<HttpResponse<String>> delete(String path) {
        return CLIENT.sendAsync(request(path).DELETE().build(), BodyHandlers.ofString());
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port().orElseThrow() + path))
                .timeout(LIMIT);
    }

    private Optional<String> port() {
        return log.stream()
                .map(STARTED::matcher)
                .filter(Matcher::find)
                .map(match -> match.group(1))
                .findFirst();
    }

    long pid() {
        return jvm.process().pid();
    }

    /** What the process has printed. */
    String log() {
        return String.join("\n", log);
    }

    void awaitLog(String text) {
        Eventually.until(LIMIT, () -> log().contains(text));
    }

    void suspend() {
        jvm.suspend();
    }

    void resume() {
        jvm.resume();
    }

    void kill() {
        jvm.kill();
    }

    /** Asks the process to end (SIGTERM). */
    void terminate() {
        // not by Process, which would also close the pipes
        var _ = jvm.process().toHandle().destroy();
    }

    /** Waits until the process has ended, and returns its exit code. */
    int awaitEnd() throws InterruptedException {
        if (!jvm.endsWithin(LIMIT)) {
            throw new AssertionError("the process still runs:\n" + log());
        }
        logReader.join(LIMIT.toMillis());
        return jvm.process().exitValue();
    }

    @Override
    public void close() {
        jvm.close();
    }
}

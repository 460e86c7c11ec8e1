// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/**
 * Another process with plain Redisson and without Polylock. It reads one command per line from its standard input, runs it on
 * its only thread and prints the result.
 */
final class PlainRedissonProcess implements AutoCloseable {

    /** Precedes each result, because Redisson prints lines too. */
    private static final String RESULT = "> ";

    private final Process process;
    private final PrintWriter commands;
    private final BufferedReader output;

    private PlainRedissonProcess(Process process) {
        this.process = process;
        this.commands = new PrintWriter(process.outputWriter(UTF_8), true);
        this.output = process.inputReader(UTF_8);
    }

    static PlainRedissonProcess start(String redis) throws IOException {
        return new PlainRedissonProcess(new ProcessBuilder(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        PlainRedissonProcess.class.getName(),
                        redis))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start());
    }

    /** Runs in the other process. */
    public static void main(String[] arguments) throws Exception {
        Config config = new Config();
        config.useSingleServer().setAddress(arguments[0]);
        RedissonClient client = Redisson.create(config);
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String command = commands.readLine(); command != null; command = commands.readLine()) {
            System.out.println(RESULT + run(client, command.split(" ")));
        }
        client.shutdown();
    }

    private static boolean run(RedissonClient client, String[] words) throws Exception {
        RedissonLockKind kind = RedissonLockKind.valueOf(words[1]);
        RLock lock = kind.of(client, words[2]);
        long number = Long.parseLong(words[3]);
        return switch (words[0]) {
            case "acquire" -> kind.tryAcquire(lock, number);
            case "unlock" -> {
                lock.unlock();
                yield true;
            }
            case "count" -> {
                for (int i = 0; i < number; i++) {
                    if (!kind.tryAcquire(lock, 60_000)) {
                        yield false;
                    }
                    increment(client);
                    lock.unlock();
                }
                yield true;
            }
            default -> throw new IllegalArgumentException(words[0]);
        };
    }

    /** Reads and writes a counter. The two steps are safe only under a lock. */
    static void increment(RedissonClient client) {
        Integer before = client.<Integer>getBucket("counter").get();
        client.getBucket("counter").set(before == null ? 1 : before + 1);
    }

    /** Begins to acquire a lock, for at most so long. {@link #result} returns whether it succeeded. */
    void beginAcquire(RedissonLockKind kind, String name, long millis) {
        send("acquire", kind, name, millis);
    }

    /** Begins to increment the counter so many times, each time under the lock. */
    void beginCounting(RedissonLockKind kind, String name, int times) {
        send("count", kind, name, times);
    }

    private void send(String command, RedissonLockKind kind, String name, long number) {
        commands.println(command + " " + kind + " " + name + " " + number);
    }

    /** Waits for the result of the next command. */
    boolean result() throws IOException {
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(RESULT)) {
                return Boolean.parseBoolean(line.substring(RESULT.length()));
            }
        }
        throw new IOException("the other process has ended");
    }

    boolean tryAcquire(RedissonLockKind kind, String name) throws IOException {
        beginAcquire(kind, name, 0);
        return result();
    }

    boolean unlock(RedissonLockKind kind, String name) throws IOException {
        send("unlock", kind, name, 0);
        return result();
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}

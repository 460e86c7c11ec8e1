// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.ReadLeases;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * A process with some clients and one manager. The first line of its input is the URL of the store. The other lines are
 * answers for its {@link RecorderConnection}, and finally {@link #STOP}. The process exits when its input ends, so that
 * it cannot outlive the test.
 */
final class SoakWorker {

    /** The line that asks the process to end. */
    static final String STOP = "stop";

    private SoakWorker() {}

    /** Takes its number, the seed, and the names of the locks. */
    public static void main(String[] arguments) throws Exception {
        int number = Integer.parseInt(arguments[0]);
        long seed = Long.parseLong(arguments[1]);
        List<String> names = List.of(arguments).subList(2, arguments.length);
        RecorderConnection recorder =
                new RecorderConnection(new PrintStream(new FileOutputStream(FileDescriptor.out), false, UTF_8));
        CountDownLatch end = new CountDownLatch(1);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        String url = in.readLine();
        Thread reader = new Thread(() -> read(in, recorder, end), "soak-input");
        reader.setDaemon(true);
        reader.start();
        // The soak checks every deadline, also in a process that starts while the store is away.
        ManagerOptions options = ManagerOptions.DEFAULTS
                .withConnectWithin(Duration.ZERO)
                .withLabel("soak worker " + number)
                .withAnswerWithin(SoakClient.TTL);
        try (LockManager manager = LockManager.open(url, options)) {
            List<Thread> clients = new ArrayList<>();
            List<Role> roles = roles(manager, names);
            for (int i = 0; i < roles.size(); i++) {
                int client = number * roles.size() + i;
                clients.add(new Thread(
                        new SoakClient(client, manager, roles.get(i), seed, end, recorder), "soak-client-" + client));
            }
            clients.forEach(Thread::start);
            for (Thread client : clients) {
                client.join(); // cannot block for ever, because the test kills this process
            }
        }
    }

    private static List<Role> roles(LockManager manager, List<String> names) {
        boolean hasReaders = manager.feature(ReadLeases.class).isPresent();
        List<String> exclusive = hasReaders ? names.subList(0, names.size() - 1) : names;
        List<Role> roles =
                new ArrayList<>(Collections.nCopies(Math.max(1, exclusive.size() * 3 / 4), Role.exclusive(exclusive)));
        if (hasReaders) {
            roles.addAll(Role.onTheLast(names));
        }
        return roles;
    }

    private static void read(BufferedReader in, RecorderConnection recorder, CountDownLatch end) {
        try {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.equals(STOP)) {
                    end.countDown();
                } else {
                    recorder.answered(line);
                }
            }
        } catch (IOException gone) {
            // the same as the end of the input
        }
        Runtime.getRuntime().halt(1);
    }
}

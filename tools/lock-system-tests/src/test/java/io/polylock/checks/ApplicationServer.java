// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import java.io.File;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Runs an application in a class loader of its own, undeploys it, and prints what stays. The arguments are the name of a class that is
 * a {@code Consumer<List<String>>}, and the URLs for it.
 */
public final class ApplicationServer {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private ApplicationServer() {}

    public static void main(String[] arguments) throws Exception {
        Thread watchdog = new Thread(() -> {
            LockSupport.parkNanos(Duration.ofSeconds(150).toNanos());
            Runtime.getRuntime().halt(1);
        });
        watchdog.setDaemon(true);
        watchdog.start();
        Set<Thread> ofServer = Thread.getAllStackTraces().keySet();
        WeakReference<ClassLoader> loader = run(arguments[0], List.of(arguments).subList(1, arguments.length));
        long start = System.nanoTime();
        while ((loader.get() != null || !threadsBut(ofServer).isEmpty())
                && System.nanoTime() - start < PATIENCE.toNanos()) {
            System.gc();
            LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
        }
        System.out.println("class loader collected: " + (loader.get() == null));
        System.out.println("threads left: " + threadsBut(ofServer));
        System.exit(0);
    }

    private static List<String> threadsBut(Set<Thread> ofServer) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !ofServer.contains(thread))
                .map(Thread::getName)
                .toList();
    }

    /** The calling thread lives on, as a thread of a server does. */
    private static WeakReference<ClassLoader> run(String application, List<String> urls) throws Exception {
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        ClassLoader ofServer = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Thread.currentThread().setContextClassLoader(loader);
            @SuppressWarnings("unchecked")
            Consumer<List<String>> deployed = (Consumer<List<String>>)
                    loader.loadClass(application).getConstructor().newInstance();
            deployed.accept(urls);
            return new WeakReference<>(loader);
        } finally {
            Thread.currentThread().setContextClassLoader(ofServer);
        }
    }
}

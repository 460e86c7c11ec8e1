// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers.testing;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Runs code of a test with another version of a library than the one on its class path. */
public final class ReplacedLibrary {

    private ReplacedLibrary() {}

    /**
     * Runs a program in a class loader of its own, and returns the exception that it must throw.
     *
     * @param jar precedes the class path
     * @param program a public class with a constructor without parameters
     */
    public static Throwable failureWith(Path jar, Class<? extends Runnable> program)
            throws IOException, ReflectiveOperationException {
        List<URL> classPath = new ArrayList<>(List.of(jar.toRealPath().toUri().toURL()));
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }
        try (var loader = new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Object instance =
                    loader.loadClass(program.getName()).getConstructor().newInstance();
            try {
                Runnable.class.getMethod("run").invoke(instance);
            } catch (InvocationTargetException e) {
                return Objects.requireNonNull(e.getCause());
            }
        }
        throw new AssertionError(program.getSimpleName() + " did not fail with " + jar);
    }
}

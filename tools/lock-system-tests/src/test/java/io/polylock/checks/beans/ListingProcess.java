// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks.beans;

import java.io.File;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Writes the listings of stacks into their directories. Each stack has its own class loader, and Polylock is in a child of it. */
final class ListingProcess {

    static final String CLASS_PATH = "class-path";
    static final String CONFIGURATIONS = "configurations";

    private ListingProcess() {}

    /** Takes the class path of Polylock, and the directories. */
    public static void main(String[] arguments) throws Exception {
        String tests = System.getProperty("java.class.path");
        for (String name : List.of(arguments).subList(1, arguments.length)) {
            Path directory = Path.of(name);
            String libraries = Files.readString(directory.resolve(CLASS_PATH));
            try (URLClassLoader stack = loader(libraries, ClassLoader.getPlatformClassLoader());
                    URLClassLoader without = loader(tests, stack);
                    URLClassLoader with = loader(tests + File.pathSeparator + arguments[0], stack)) {
                for (String configuration : Files.readAllLines(directory.resolve(CONFIGURATIONS))) {
                    Files.write(directory.resolve(configuration + ".without"), list(configuration, without));
                    Files.write(directory.resolve(configuration + ".with"), list(configuration, with));
                }
            }
        }
    }

    @SuppressWarnings("unchecked")
    private static List<String> list(String configuration, ClassLoader loader) throws ReflectiveOperationException {
        Thread.currentThread().setContextClassLoader(loader);
        Object listing = loader.loadClass(ListingProcess.class.getPackageName() + ".BeanListing")
                .getConstructor()
                .newInstance();
        return ((Function<String, List<String>>) listing).apply(configuration);
    }

    private static URLClassLoader loader(String classPath, ClassLoader parent) throws MalformedURLException {
        List<URL> urls = new ArrayList<>();
        for (String entry : classPath.split(File.pathSeparator, -1)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(URL[]::new), parent);
    }
}

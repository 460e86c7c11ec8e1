// SPDX-License-Identifier: Apache-2.0
package io.polylock.selection;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Asks JUnit for the tests of a module, whether or not Maven would find them. */
final class TestDiscovery {

    private final Launcher launcher = LauncherFactory.create();

    /** Takes the directory {@code target} of a module, into which Maven has written the file {@code test-class-path}. */
    List<TestMethod> testsIn(Path target) throws IOException {
        Path classes = target.resolve("test-classes");
        try (URLClassLoader loader = loaderOf(target);
                Stream<Path> files = Files.walk(classes)) {
            // Static nested classes and those named *Tck are the faulty examples that other tests run.
            return files.map(file -> classes.relativize(file).toString())
                    .filter(file -> file.matches("[^$-]+\\.class") && !file.endsWith("Tck.class"))
                    .map(file -> file.replace(".class", "").replace(File.separatorChar, '.'))
                    .sorted()
                    .flatMap(name -> testsOf(loader, name).stream())
                    .toList();
        }
    }

    List<TestMethod> testsOf(ClassLoader loader, String className) {
        List<TestMethod> tests = new ArrayList<>();
        // A filter also sees the methods of a parameterized class, which the test plan leaves out.
        PostDiscoveryFilter collector = test -> {
            if (test.getSource().isPresent() && test.getSource().get() instanceof MethodSource method) {
                List<String> tags =
                        test.getTags().stream().map(TestTag::getName).sorted().toList();
                tests.add(new TestMethod(className, method.getMethodName(), tags));
            }
            return FilterResult.included("collected");
        };
        launcher.discover(LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(loader, className))
                .filters(collector)
                .build());
        return tests;
    }

    private static URLClassLoader loaderOf(Path target) throws IOException {
        List<URL> classPath = new ArrayList<>();
        classPath.add(target.resolve("test-classes").toUri().toURL());
        classPath.add(target.resolve("classes").toUri().toURL());
        for (String jar : Files.readString(target.resolve("test-class-path")).split(File.pathSeparator, -1)) {
            classPath.add(Path.of(jar).toUri().toURL());
        }
        // The module shares only JUnit with this program, so that the launcher recognizes its annotations.
        ClassLoader junit = new ClassLoader(ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                return name.startsWith("org.junit.")
                        ? Launcher.class.getClassLoader().loadClass(name)
                        : super.findClass(name);
            }
        };
        return new URLClassLoader(classPath.toArray(URL[]::new), junit);
    }
}

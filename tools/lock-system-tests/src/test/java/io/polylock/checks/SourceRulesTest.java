// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rules that keep the sources easy to read: small files, one meaning per class name, packages without cycles. */
class SourceRulesTest {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root"));
    private static final int MOST_LINES = 500;

    private static final int MOST_FILES = 20;

    /** Both Redis modules have a class for each of these jobs. The modules must not depend on each other. */
    private static final Set<String> SAME_JOB_IN_BOTH_REDIS_MODULES =
            Set.of("LockScripts", "LuaBlocks", "ReadScripts", "ReplyParser", "Script", "ScriptCalls", "ScriptExecutor");

    private static final Pattern CLASS_NAME = Pattern.compile("`([A-Z][a-z0-9]+(?:[A-Z][A-Za-z0-9]*)+)`");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "io.polylock.engine.internal",
                "io.polylock.redis",
                "io.polylock.redisson",
                "io.polylock.redlock.internal",
                "io.polylock.jdbc",
                "io.polylock.spring.internal",
                "io.polylock.tck.internal"
            })
    void packagesDoNotDependOnEachOtherInCycles(String parent) {
        SliceAssignment byPackage = new SliceAssignment() {
            @Override
            public SliceIdentifier getIdentifierOf(JavaClass type) {
                String name = type.getPackageName();
                return (name + ".").startsWith(parent + ".") ? SliceIdentifier.of(name) : SliceIdentifier.ignore();
            }

            @Override
            public String getDescription() {
                return "packages below " + parent;
            }
        };

        slices().assignedFrom(byPackage)
                .should()
                .beFreeOfCycles()
                .check(new ClassFileImporter()
                        .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                        .importPackages(parent));
    }

    @Test
    void eachInternalPackageIsSmallAndExplainsItself() {
        Map<Path, List<String>> packages = mainSources().stream()
                .filter(file -> ROOT.relativize(file).toString().contains("internal"))
                .collect(Collectors.groupingBy(
                        Path::getParent, Collectors.mapping(SourceRulesTest::className, Collectors.toList())));

        assertThat(packages)
                .isNotEmpty()
                .allSatisfy((directory, classes) -> assertThat(classes)
                        .as(directory.toString())
                        .contains("package-info")
                        .hasSizeLessThanOrEqualTo(MOST_FILES));
    }

    /** An application that compiles against such a class with all warnings would get one for the missing annotation. */
    @Test
    void noPublicClassOfTheApiHasAnnotationsOfErrorProne() {
        assertThat(mainSources())
                .filteredOn(file -> !ROOT.relativize(file).toString().contains("internal"))
                .filteredOn(file -> read(file).contains("\npublic "))
                .noneMatch(file -> read(file).contains("com.google.errorprone"));
    }

    @Test
    void noFileIsTooLong() {
        Map<String, Integer> tooLong = new TreeMap<>();
        for (Path file : mainSources()) {
            int lines = read(file).split("\n", -1).length - 1;
            String name = className(file);
            // the rules of the kit are tests
            boolean exempt = name.endsWith("Rules") || name.equals("LockBackendTck");
            if (lines > MOST_LINES && !exempt) {
                tooLong.put(ROOT.relativize(file).toString(), lines);
            }
        }
        assertThat(tooLong).as("files of more than " + MOST_LINES + " lines").isEmpty();
    }

    @Test
    void oneClassNameMeansOneThingInAllLibraryModules() {
        Map<String, Set<String>> modules = new TreeMap<>();
        for (Path file : mainSources()) {
            String module = ROOT.relativize(file).getName(0).toString();
            if (!module.equals("tools")) {
                modules.computeIfAbsent(className(file), _ -> new TreeSet<>()).add(module);
            }
        }
        modules.keySet().removeAll(SAME_JOB_IN_BOTH_REDIS_MODULES);
        modules.keySet().removeAll(Set.of("module-info", "package-info"));
        modules.values().removeIf(owners -> owners.size() == 1);

        assertThat(modules).as("class names in several modules").isEmpty();
    }

    @Test
    void theArchitecturePageNamesClassesThatExist() {
        Set<String> existing =
                mainSources().stream().map(SourceRulesTest::className).collect(Collectors.toSet());
        String page = read(ROOT.resolve("docs/development/architecture.md"));
        Set<String> named = new TreeSet<>();
        Matcher matcher = CLASS_NAME.matcher(page);
        while (matcher.find()) {
            named.add(matcher.group(1));
        }

        assertThat(named).hasSizeGreaterThan(20);
        assertThat(existing).containsAll(named);
    }

    private static List<Path> mainSources() {
        return SourceTree.files()
                .filter(file -> file.toString().endsWith(".java"))
                .filter(file -> ROOT.relativize(file).toString().contains("src/main/java"))
                .filter(file -> !ROOT.relativize(file).startsWith("examples"))
                .toList();
    }

    private static String className(Path file) {
        return file.getFileName().toString().replace(".java", "");
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

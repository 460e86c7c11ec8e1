// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Compares everything public with the record, so that code, configurations, dashboards and scripts for an earlier version
 * still work.
 */
class ApiSurfaceTest {

    private static final String FILE = "tools/lock-checks/src/test/resources/api-surface.txt";
    private static final Path RECORD =
            Path.of(System.getProperty("polylock.root")).resolve(FILE);
    private static final String UPDATE = "polylock.api.update";
    private static final SortedSet<String> CURRENT = new TreeSet<>();

    @BeforeAll
    static void listEverythingPublic() throws IOException, ReflectiveOperationException {
        CURRENT.addAll(ApiSurface.lines());
        CURRENT.addAll(SpringSurface.lines());
        CURRENT.addAll(MeterSurface.lines());
        CURRENT.addAll(CommandSurface.lines());
    }

    @Test
    void nothingPublicIsRemovedOrChanged() throws IOException {
        SortedSet<String> removed = recorded();
        removed.removeAll(CURRENT);

        assertThat(removed).as("lines of %s that are no longer true", FILE).isEmpty();
    }

    @Test
    void noTypeThatOthersImplementGetsAnotherAbstractMethod() throws IOException {
        SortedSet<String> recorded = recorded();

        assertThat(added()).noneMatch(line -> breaksImplementations(line, recorded));
    }

    @Test
    void everythingPublicIsRecorded() throws IOException {
        if (Boolean.getBoolean(UPDATE)) {
            SortedSet<String> recorded = recorded();
            SortedSet<String> lines = added();
            lines.removeIf(line -> breaksImplementations(line, recorded));
            lines.addAll(recorded);
            Files.write(RECORD, lines);
        }

        assertThat(added())
                .as(
                        "public API that %s does not list; the file gets it by: mvn test -pl tools/lock-checks -am"
                                + " -Dtest=ApiSurfaceTest -D%s=true",
                        FILE, UPDATE)
                .isEmpty();
    }

    private static SortedSet<String> recorded() throws IOException {
        return new TreeSet<>(Files.readAllLines(RECORD));
    }

    private static SortedSet<String> added() throws IOException {
        SortedSet<String> added = new TreeSet<>(CURRENT);
        added.removeAll(recorded());
        return added;
    }

    /** Returns true for a new abstract method of an existing type, because it breaks implementations. */
    private static boolean breaksImplementations(String line, SortedSet<String> recorded) {
        String type = line.substring(0, line.indexOf(' ') + 1);
        return line.contains(" abstract ")
                && recorded.stream().anyMatch(known -> known.startsWith(type))
                && !isClosed(type);
    }

    /** Returns true for a sealed type that permits only final classes, which no application can implement. */
    private static boolean isClosed(String type) {
        List<String> permitted = CURRENT.stream()
                .filter(line -> line.startsWith(type + "permits "))
                .map(line -> ": public final class " + line.substring(line.lastIndexOf(' ') + 1))
                .toList();
        return !permitted.isEmpty()
                && permitted.stream()
                        .allMatch(declaration -> CURRENT.stream().anyMatch(line -> line.endsWith(declaration)));
    }
}

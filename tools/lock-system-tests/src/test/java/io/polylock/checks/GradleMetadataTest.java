// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.xpath.XPath;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import javax.xml.xpath.XPathNodes;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.w3c.dom.Node;
import org.xml.sax.InputSource;

/** Checks that no module makes Gradle raise a version of the application's platform. In Maven, the platform always wins. */
class GradleMetadataTest {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root"));

    /** The versions of Spring Boot 4.0.0 by group or by artifact. */
    private static final Map<String, String> MANAGED = Map.ofEntries(
            Map.entry("com.zaxxer", "7.0.2"),
            Map.entry("commons-codec", "1.19.0"),
            Map.entry("io.micrometer", "1.16.0"),
            Map.entry("io.netty", "4.2.7"),
            Map.entry("io.projectreactor", "3.8.0"),
            Map.entry("io.reactivex.rxjava3", "3.1.12"),
            Map.entry("net.bytebuddy", "1.17.8"),
            Map.entry("org.apache.commons:commons-lang3", "3.19.0"),
            Map.entry("org.junit.jupiter", "6.0.1"),
            Map.entry("org.junit.platform", "6.0.1"),
            Map.entry("org.mongodb", "5.6.1"),
            Map.entry("org.postgresql", "42.7.8"),
            Map.entry("org.slf4j", "2.0.17"),
            Map.entry("org.springframework.boot", "4.0.0"),
            Map.entry("org.testcontainers", "2.0.2"),
            Map.entry("org.yaml", "2.5"),
            Map.entry("redis.clients", "7.0.0"));

    /** Libraries of libraries that Spring Boot does not manage, or that have had their last version. */
    private static final Set<String> HARMLESS = Set.of(
            "com.esotericsoftware:kryo",
            "commons-io:commons-io",
            "io.leangen.geantyref:geantyref",
            "javax.cache:cache-api",
            "org.jodd:jodd-util",
            "org.reactivestreams:reactive-streams");

    /** The end of the name of PostgreSQL's programs, which is a property in the POM. */
    private static final String PLATFORM = "(?<=-binaries).*";

    record Metadata(List<Variant> variants) {}

    record Variant(String name, List<Library> dependencies) {}

    record Library(String group, String module, Map<String, String> version, List<Map<String, String>> excludes) {

        String name() {
            return group + ":" + module.replaceFirst(PLATFORM, "");
        }

        List<String> excludedGroups() {
            return Stream.ofNullable(excludes)
                    .flatMap(List::stream)
                    .map(exclude -> exclude.get("group"))
                    .toList();
        }
    }

    static Stream<String> modules() throws IOException {
        String parent = Files.readString(ROOT.resolve("pom.xml"));
        return Pattern.compile("<module>((?!examples).+)</module>")
                .matcher(parent)
                .results()
                .map(match -> match.group(1));
    }

    @ParameterizedTest
    @MethodSource("modules")
    void aModuleLeavesManagedVersionsToThePlatform(String module) throws IOException, XPathExpressionException {
        Path directory = ROOT.resolve(module);
        String pom = Files.readString(directory.resolve("pom.xml"));
        List<String> inPom = dependenciesIn(directory.resolve("pom.xml"));
        if (pom.contains("<maven.deploy.skip>true<")
                || inPom.stream().allMatch(name -> name.startsWith("io.polylock:"))) {
            return;
        }
        assertThat(pom.lines().map(String::strip))
                .as("without this line, Gradle takes the versions of %s for minimums", inPom)
                .contains("<!-- do_not_remove: published-with-gradle-metadata -->");

        Metadata metadata =
                new Gson().fromJson(Files.readString(directory.resolve("target/gradle-module.json")), Metadata.class);
        List<Library> libraries = metadata.variants().getFirst().dependencies();
        List<String> needed = new ArrayList<>(inPom);
        needed.add("io.polylock:lock-api");
        for (Library library : libraries) {
            String managed = MANAGED.getOrDefault(library.name(), MANAGED.get(library.group()));
            if (managed != null) {
                assertYieldsTo(managed, library);
            } else if (!library.group().equals("io.polylock")
                    && !library.excludedGroups().contains("*")) {
                List<String> brought = dependenciesIn(pomOf(library)).stream()
                        .filter(name -> !HARMLESS.contains(name))
                        .toList();
                assertThat(brought.stream().map(name -> name.substring(0, name.indexOf(':'))))
                        .as("%s names their versions, so it must exclude them", library.name())
                        .hasSameElementsAs(library.excludedGroups());
                needed.addAll(brought);
            }
        }
        assertThat(libraries).extracting(Library::name).hasSameElementsAs(needed);
    }

    private static void assertYieldsTo(String managed, Library library) {
        String range = Objects.requireNonNull(library.version().get("requires"));
        assertThat(range).as(library.name()).matches("\\[[0-9.]+,[0-9]*\\)");
        assertThat(library.version().get("prefers")).as(library.name()).matches("[0-9].*");
        assertThat(Arrays.compare(numbers(range), numbers(managed)))
                .as("%s %s must include %s", library.name(), range, managed)
                .isNotPositive();
    }

    private static int[] numbers(String version) {
        return Stream.of(version.replaceAll("\\[|,.*", "").split("\\.", -1))
                .mapToInt(Integer::parseInt)
                .toArray();
    }

    /** The POM beside the jar in the local repository. */
    private static Path pomOf(Library library) {
        String version =
                library.version().getOrDefault("prefers", library.version().get("requires"));
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(jar -> jar.endsWith(library.module() + "-" + version + ".jar"))
                .map(jar -> Path.of(jar.replaceFirst("jar$", "pom")))
                .findFirst()
                .orElseThrow(() -> new AssertionError(library.name() + " " + version + " is not on the class path"));
    }

    /** The dependencies that reach an application. */
    private static List<String> dependenciesIn(Path pom) throws XPathExpressionException {
        XPath xpath = XPathFactory.newDefaultInstance().newXPath();
        String path = "/*/*[local-name()='dependencies']/*[not(*[local-name()='optional']='true')"
                + " and not(*[local-name()='scope'][.='test' or .='provided'])]";
        List<String> names = new ArrayList<>();
        for (Node node :
                xpath.evaluateExpression(path, new InputSource(pom.toUri().toString()), XPathNodes.class)) {
            names.add(xpath.evaluate("concat(*[local-name()='groupId'], ':', *[local-name()='artifactId'])", node)
                    .replaceFirst(PLATFORM, ""));
        }
        return names;
    }
}

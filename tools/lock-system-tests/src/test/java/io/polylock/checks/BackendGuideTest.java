// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Ownership;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.LockBackendTck;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the guide for backends shows tested code, and mentions every feature. */
class BackendGuideTest {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root"));
    private static final Pattern CUT = Pattern.compile("<!-- from: (\\S+) -->\n```\\w*\n(.*?)\n```\n", Pattern.DOTALL);
    private static final Pattern RULE = Pattern.compile("\\b(?!UTF|SHA)[A-Z]{3}-[0-9]+\\b");

    @Test
    void itsCodeIsCutFromTheExample() throws IOException {
        List<MatchResult> cuts = CUT.matcher(guide()).results().toList();

        assertThat(cuts).hasSizeGreaterThan(5);
        assertThat(guide().lines().filter(line -> line.startsWith("```java"))).hasSizeLessThan(cuts.size());
        for (MatchResult cut : cuts) {
            assertThat(Files.readString(ROOT.resolve(cut.group(1))))
                    .as(cut.group(1))
                    .contains(cut.group(2) + "\n");
        }
    }

    @Test
    void itNamesEveryAnswerFeatureAndHook() throws IOException {
        Stream<String> answers = Stream.of(Outcome.values(), Ownership.values())
                .flatMap(Stream::of)
                .map(Enum::name);
        Stream<String> features = Stream.of(BackendFeature.class.getPermittedSubclasses())
                .filter(feature -> !feature.isAnnotationPresent(Deprecated.class))
                .map(Class::getSimpleName);
        Stream<String> faults = Stream.of(FaultInjector.class, FaultInjector.Way.class, FaultInjector.Pool.class)
                .flatMap(hooks -> Stream.of(hooks.getDeclaredMethods()))
                .map(Method::getName);
        Stream<String> harness = Stream.of(LockBackendTck.class.getDeclaredMethods())
                .filter(method -> Modifier.isProtected(method.getModifiers()))
                .map(Method::getName);

        assertThat(Stream.of(answers, features, faults, harness).flatMap(all -> all))
                .hasSizeGreaterThan(20)
                .allSatisfy(name -> assertThat(guide()).containsPattern("`" + name + "(\\(\\))?`"));
    }

    @Test
    void theRulesThatItNamesExist() throws IOException {
        String specification = Files.readString(ROOT.resolve("docs/development/spec.md"));
        Matcher rules = RULE.matcher(guide());

        assertThat(rules.results().map(MatchResult::group))
                .hasSizeGreaterThan(10)
                .allSatisfy(rule -> assertThat(specification).contains("\n**" + rule + "** MUST "));
    }

    private static String guide() throws IOException {
        return Files.readString(ROOT.resolve("docs/development/writing-a-backend.md"));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.polylock.spring.internal.support.InvalidSetupException;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Date;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Which keys are refused, because calls on the same data could get different locks. */
class LockedKeyTest {

    private static final Set<String> UNORDERED = Set.of("a", "b");

    private final ApplicationContextRunner runner =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(TestSliceAutoConfiguration.class));

    public record Box(Object content) {}

    public record Order(long id, List<Integer> skus, DayOfWeek day) {}

    public static final class Nameless {}

    /** Has the text and the hash that Lombok and Kotlin generate. */
    public static final class Data {
        private final Object content;

        Data(Object content) {
            this.content = content;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Data data && content.equals(data.content);
        }

        @Override
        public int hashCode() {
            return content.hashCode();
        }

        @Override
        public String toString() {
            return "Data(content=" + content + ")";
        }
    }

    public static class Keys {
        public String sorted(Set<String> parts) {
            return String.join("+", new TreeSet<>(parts));
        }

        public int hash(Object value) {
            return value.toString().length();
        }
    }

    static class Untyped {
        @Locked(key = "${key}")
        public void call(String tenant, Object value, Runnable body) {
            body.run();
        }
    }

    static class Typed {
        @Locked(key = "${key}")
        @SuppressWarnings("NonApiType") // The start sees only the declared type.
        public void call(
                String tenant,
                List<Integer> skus,
                long[] ids,
                Set<String> tags,
                Map<String, Integer> amounts,
                HashMap<String, Integer> hashed,
                Order order,
                List<Order> orders,
                Nameless nameless,
                byte[] digest) {}
    }

    private void withKey(String key, Consumer<Untyped> test) {
        runner.withPropertyValues("key=" + key)
                .withBean("keys", Keys.class)
                .withBean(Untyped.class)
                .run(context -> test.accept(context.getBean(Untyped.class)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            "#tenant + ':' + #skus"                | #skus.![#tenant + ':' + #this]
            "#ids + '@' + methodName"              | #ids.![#this + '@' + #root.methodName]
            "'stock:' + #order.skus"               | #order.skus.!['stock:' + #this]
            "'stock:' + #p4"                       | #p4.keySet().!['stock:' + #this]
            "'stock:' + {#tenant, #order.id}"      | {#tenant,#order.id}.!['stock:' + #this]
            "#orders.![#tenant + skus()]"          | a collection into one name
            "'%s:%s'.formatted(#tenant, #skus)"    | a collection into one name
            "#tenant.concat(#skus)"                | a collection into one name
            "{#tenant, #skus}"                     | one flat list
            "#orders.![skus]"                      | one flat list
            "#amounts"                             | #amounts.keySet()
            "#hashed.toString()"                   | order can differ
            "#tags.![length()].toString()"         | order can differ
            "T(String).join(',', #tags.?[true])"   | order can differ
            "#nameless"                            | has no toString method
            "#tenant + #nameless"                  | has no toString method
            "#ids.toString()"                      | has no toString method
            "#order.day.hashCode()"                | identity hash
            "T(java.util.Objects).hash(#tenant, #order.day)" | identity hash
            "T(System).identityHashCode(#tenant)"  | identityHashCode()
            "T(java.util.UUID).randomUUID()"       | randomUUID()
            """)
    void theStartRefusesWhatTheTypesShow(String key, String message) {
        runner.withPropertyValues("key=" + key)
                .withBean(Typed.class)
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .isInstanceOf(InvalidSetupException.class)
                        .hasMessageContainingAll(key, "Typed.call", message));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            "#skus.![#tenant + ':' + #this]"
            "#tags.![#tenant + ':' + #this]"
            "#amounts.![#tenant + key]"
            "#amounts.keySet()"
            "#tenant + #amounts['a'] + #skus[0] + #skus.size() + #skus.^[true] + #digest"
            "{#digest, #order}"
            "'stock:' + #skus.toString()"
            "#orders.![id].toString()"
            "new java.util.TreeSet(#tags.![length()]).toString()"
            "T(java.util.Arrays).toString(#ids) + T(java.util.Arrays).hashCode(#ids)"
            "@keys.hash(#order.day)"
            """)
    void theStartAcceptsOtherKeys(String key) {
        runner.withPropertyValues("key=" + key)
                .withBean(Typed.class)
                .run(context -> assertThat(context).hasNotFailed());
    }

    static List<Arguments> theCallRefusesTheRest() {
        String several = "a collection into one name";
        String order = "order can differ";
        String identity = "identity hash";
        Runnable lambda = () -> {};
        return List.of(
                arguments("#tenant + ':' + #value", List.of(7), "#value.![#tenant + ':' + #this]"),
                arguments("#value + ':'", new int[] {7}, "#value.![#this + ':']"),
                arguments("'a' + #value", new TreeMap<>(Map.of(1, 2)), "#value.keySet().!['a' + #this]"),
                arguments("'a' + #value", Optional.of(List.of(7)), several),
                arguments("('a' + #value).toUpperCase()", List.of(7), several),
                arguments("#tenant.concat(#value)", List.of(7), several),
                arguments("T(String).format('%s:%s', #tenant, #value)", List.of(7), several),
                arguments("{#tenant, #value}", List.of(7), "one flat list"),
                arguments("#value", Map.of(1, 2), "#value.keySet()"),
                arguments("#value.toString()", Set.of(1), order),
                arguments("#value.toString", UNORDERED, order),
                arguments("#value.toString()", new LinkedHashSet<>(UNORDERED), order),
                arguments("#value.values().toString()", new HashMap<>(Map.of(1, 2)), order),
                arguments("T(String).valueOf(#value)", Map.of(1, 2), order),
                arguments("T(String).join(',', #value)", UNORDERED, order),
                arguments("#value.stream().toList().toString()", UNORDERED, order),
                arguments("#value.stream().collect(T(java.util.stream.Collectors).joining())", UNORDERED, order),
                arguments("#value.iterator().next()", UNORDERED, order),
                arguments("new java.util.ArrayList(#value).hashCode()", UNORDERED, order),
                arguments("#value", new Box(Set.of()), order),
                arguments("#tenant + #value", new Data(UNORDERED), order),
                arguments("#value.toString().length()", List.of(new Box(Optional.of(UNORDERED))), order),
                arguments("#value", Date.from(Instant.EPOCH), "time zone"),
                arguments("#tenant + #value", new Box(Date.from(Instant.EPOCH)), "time zone"),
                arguments("('a' + #value).hashCode()", new Box(new int[1]), identity),
                arguments("T(String).valueOf(#value).toUpperCase()", new Nameless(), identity),
                arguments("#value.class.name", lambda, "generated class"),
                arguments("#value.hashCode", DayOfWeek.MONDAY, identity),
                arguments("#value.hashCode()", new Box(DayOfWeek.MONDAY), identity),
                arguments("#value.hashCode()", new Data(List.of(lambda)), identity),
                arguments("T(java.util.Objects).hash(#tenant, #value)", DayOfWeek.MONDAY, identity),
                arguments("T(java.util.Objects).hash(#tenant, #value)", new int[1], identity),
                arguments("T(java.util.Objects).hashCode(#value)", new String[0], identity),
                arguments("T(java.util.Arrays).hashCode(#value)", new int[1][1], identity),
                arguments("T(java.util.Arrays).deepHashCode(#value)", new Object[][] {{lambda}}, identity));
    }

    @ParameterizedTest
    @MethodSource
    void theCallRefusesTheRest(String key, Object value, String message) {
        withKey(key, bean -> {
            // SpEL keeps what it has resolved in the first call.
            for (int call = 0; call < 2; call++) {
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> bean.call("acme", value, () -> {}))
                        .withMessageContainingAll(key, "Untyped.call", message);
            }
        });
    }

    static List<Arguments> aStableKeyKeepsItsName() {
        LocalDate day = LocalDate.of(2020, 1, 2);
        return List.of(
                arguments("'stock:' + #value.toString()", List.of(2, 1), "stock:[2, 1]"),
                arguments("#value.toString", EnumSet.of(DayOfWeek.MONDAY), "[MONDAY]"),
                arguments("#value.toString()", new TreeMap<>(Map.of(1, 2)), "{1=2}"),
                arguments("new java.util.TreeSet(#value).toString()", UNORDERED, "[a, b]"),
                arguments("#value.stream().sorted().toList().toString()", UNORDERED, "[a, b]"),
                arguments("#value.stream().toList()", Set.of("a"), "a"),
                arguments("@keys.sorted(#value) + #value.size()", UNORDERED, "a+b2"),
                arguments("@keys.hash(#value)", DayOfWeek.MONDAY, "6"),
                arguments("#value.get('id') + #value['id']", Map.of("id", "7"), "77"),
                arguments("T(String).join('-', #value)", List.of("b", "a"), "b-a"),
                arguments("T(java.util.Arrays).toString(#value)", new int[] {1, 2}, "[1, 2]"),
                arguments("'%s:%s'.formatted(#tenant, #value)", day, "acme:2020-01-02"),
                arguments("#tenant + #value", DayOfWeek.MONDAY, "acmeMONDAY"),
                arguments("#tenant + #value", new Data(List.of(1)), "acmeData(content=[1])"),
                arguments("T(java.util.Objects).hash(#tenant, #value)", day, "" + Objects.hash("acme", day)),
                arguments("T(java.util.Objects).hash(#value)", new String[] {"a"}, "128"),
                arguments("T(java.util.Arrays).deepHashCode(#value)", new int[][] {{1}}, "63"),
                arguments("#value.hashCode()", new Data(UNORDERED), "195"));
    }

    @ParameterizedTest
    @MethodSource
    void aStableKeyKeepsItsName(String key, Object value, String name) {
        withKey(
                key,
                bean -> bean.call(
                        "acme",
                        value,
                        () -> assertThat(CurrentLease.get().lockName()).isEqualTo(name)));
    }

    @Test
    void theExpressionOfTheMessageLocksEachElement() {
        withKey(
                "#value.![#tenant + ':' + #this]",
                bean -> bean.call(
                        "acme",
                        Set.of(7, 8),
                        () -> assertThat(List.of("acme:7", "acme:8"))
                                .allMatch(name -> CurrentLease.get(name).isHeld())));
    }
}

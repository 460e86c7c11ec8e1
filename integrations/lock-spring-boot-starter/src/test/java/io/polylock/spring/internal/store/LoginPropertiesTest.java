// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spring.Application;
import io.polylock.spring.PolylockAutoConfiguration;
import io.polylock.spring.internal.support.InvalidSetupException;
import io.polylock.spring.internal.support.PolylockProperties;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.endpoint.SanitizableData;
import org.springframework.boot.actuate.endpoint.Sanitizer;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.env.MapPropertySource;

/** {@code polylock.username} and {@code polylock.password}. */
class LoginPropertiesTest {

    private static final String PASSWORD = " hunter2%41\u00e4\u20ac\n"
            + IntStream.rangeClosed(' ', '~').mapToObj(Character::toString).collect(Collectors.joining()) + " ";

    private static ApplicationContextRunner application(String url, String username, String password) {
        var properties = new MapPropertySource(
                "login", Map.of("polylock.url", url, "polylock.username", username, "polylock.password", password));
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withPropertyValues(Application.PATIENT_REQUESTS)
                .withInitializer(
                        context -> context.getEnvironment().getPropertySources().addFirst(properties));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    redis://h:1/2?pool=3                     | u@x | p:/ + | redis://u%40x:p%3A%2F%20%2B@h:1/2?pool=3
                    rediss+cluster://a,[::1]:2               | ''  | p$1   | rediss+cluster://:p%241@a,[::1]:2
                    redis+sentinel://a/m?sentinelPassword=s  | u   | p     | redis+sentinel://u:p@a/m?sentinelPassword=s
                    redissons://u@h                          | ''  | p     | redissons://u:p@h
                    redis://:p%40@h                          | u   | ''    | redis://u:p%40@h
                    redlock://a,b,c                          | u   | p;    | redlock://u:p%3B@a,b,c
                    redlock:redis://a;memory:b;jdbc:postgresql://c/d;maxTtl=1 | u | p; | redlock:redis://u:p%3B@a;memory:b;jdbc:postgresql://u:p%3B@c/d;maxTtl=1
                    jdbc:mysql://address=(host=h)/d          | u   | p     | jdbc:mysql://u:p@address=(host=h)/d
                    jdbc:postgresql://h/d?user=u@x           | ''  | p     | jdbc:postgresql://:p@h/d?user=u@x
                    mongodb+srv://h/d                        | u   | ''    | mongodb+srv://u@h/d
                    memory:test                              | u   | p     | memory:test
                    redisson:file.yaml                       | ''  | ''    | redisson:file.yaml
                    redis://u:p%40@h                         | u   | p%40  | redis://u:p%40@h
                    jdbc:postgresql://h/d?user=u&password=p  | u   | p     | jdbc:postgresql://h/d?user=u&password=p
                    """)
    void completesTheUrl(String url, String username, String password, String complete) {
        assertThat(new UrlLogin(username, password).addTo(url)).isEqualTo(complete);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    ''                                             | need polylock.url
                    redisson:file.yaml                             | need polylock.url with hosts
                    redisson:///etc/file.yaml                      | need polylock.url with hosts
                    redis://other@127.0.0.1:1                      | contains a user that differs
                    redis://:hunter3@127.0.0.1:1                   | contains a password that differs
                    jdbc:postgresql://127.0.0.1:1/d?password=hunter3 | contains a password that differs
                    """)
    void refusesALoginThatWouldHaveNoEffect(String url, String problem) {
        application(url, "u", PASSWORD)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .isInstanceOf(InvalidSetupException.class)
                        .hasMessageContaining(problem)
                        .hasMessageNotContaining("hunter"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"polylock.password", "POLYLOCK_PASSWORD", "SOURCE_OF_A_PLACEHOLDER"})
    void theActuatorHidesThePasswordEvenIfItShowsValues(String key) {
        application("memory:login", "u", PASSWORD).run(context -> {
            var sanitizer = new Sanitizer(
                    context.getBeanProvider(SanitizingFunction.class).stream().toList());
            String value = key.startsWith("SOURCE") ? PASSWORD : "an overridden password";

            assertThat(sanitizer.sanitize(new SanitizableData(null, key, value), true))
                    .isEqualTo(SanitizableData.SANITIZED_VALUE);
            assertThat(sanitizer.sanitize(new SanitizableData(null, "polylock.username", "u"), true))
                    .isEqualTo("u");
            assertThat(context.getBean(PolylockProperties.class).toString()).doesNotContain("hunter2");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis", "redisson"})
    @Tag("gate")
    @ExtendWith(OutputCaptureExtension.class)
    void logsInWithEverySpecialCharacter(String scheme, CapturedOutput output) {
        try (RedisServer redis = RedisServer.start()) {
            redis.ask("ACL", "SETUSER", "orders@shop:1", "on", ">" + PASSWORD, "~*", "&*", "+@all");
            redis.ask("ACL", "SETUSER", "default", "-@scripting");

            application(scheme + "://127.0.0.1:" + redis.port(), "orders@shop:1", PASSWORD)
                    .run(context -> context.getBean(LockManager.class)
                            .lock("orders/42")
                            .acquire(TestRequests.ANSWER_WITHIN)
                            .close());
        }
        assertThat(output).doesNotContain("hunter2");
    }
}

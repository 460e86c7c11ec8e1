// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockTimeoutException;
import io.polylock.jdbc.ClaimRefusedException;
import io.polylock.servers.LogCapture;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.logging.Level;
import org.junit.jupiter.api.Test;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.http.HttpStatus;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.http.server.reactive.MockServerHttpResponse;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.context.WebApplicationContext;
import org.springframework.web.reactive.config.DelegatingWebFluxConfiguration;
import org.springframework.web.server.adapter.WebHttpHandlerBuilder;
import org.springframework.web.servlet.config.annotation.DelegatingWebMvcConfiguration;

/** The answers of Spring MVC and WebFlux to the exceptions of locks. */
class HttpStatusTest {

    private static final AutoConfigurations STARTER = AutoConfigurations.of(HttpStatusAutoConfiguration.class);

    @RestController
    static class Orders {
        @GetMapping("/taken")
        void taken() {
            throw new LockTimeoutException("secret", Duration.ZERO, Optional.empty(), Optional.of("web-7"));
        }

        @GetMapping("/refused")
        void refused() throws NoSuchMethodException {
            throw BeanUtils.instantiateClass(
                    ClaimRefusedException.class.getDeclaredConstructor(String.class, String.class),
                    "secret",
                    "has ended");
        }

        @GetMapping("/failed")
        void failed() {
            throw new CompletionException(new LockBackendException(LockBackendException.Outcome.UNKNOWN, "secret"));
        }
    }

    @RestControllerAdvice
    static class OwnHandler {
        @ExceptionHandler(LockTimeoutException.class)
        @ResponseStatus(HttpStatus.LOCKED)
        void taken() {}
    }

    @Test
    void mvc() {
        WebApplicationContextRunner runner = new WebApplicationContextRunner()
                .withConfiguration(STARTER)
                .withUserConfiguration(DelegatingWebMvcConfiguration.class, Orders.class);
        runner.run(context -> {
            assertThat(mvcStatus(context, "/taken")).isEqualTo(409);
            assertThat(mvcStatus(context, "/refused")).isEqualTo(409);
            assertThat(mvcStatus(context, "/failed")).isEqualTo(503);
        });
        runner.withBean(OwnHandler.class)
                .run(context -> assertThat(mvcStatus(context, "/taken")).isEqualTo(423));
    }

    @Test
    void manyConflictsAreLoggedAsTheFirstAndASummary() {
        try (LogCapture log = LogCapture.of(Level.WARNING)) {
            new WebApplicationContextRunner()
                    .withConfiguration(STARTER)
                    .withUserConfiguration(DelegatingWebMvcConfiguration.class, Orders.class)
                    .run(context -> {
                        for (int i = 0; i < 20; i++) {
                            assertThat(mvcStatus(context, "/taken")).isEqualTo(409);
                        }
                    });

            assertThat(log.messages().stream().filter(line -> line.contains("status 409: lock 'secret'")))
                    .hasSizeBetween(2, 4)
                    .allMatch(line -> line.contains("held by web-7"))
                    .anyMatch(line -> line.contains("more like it"));
        }
    }

    @Test
    void webFlux() {
        ReactiveWebApplicationContextRunner runner = new ReactiveWebApplicationContextRunner()
                .withConfiguration(STARTER)
                .withUserConfiguration(DelegatingWebFluxConfiguration.class, Orders.class);
        runner.run(context -> {
            assertThat(webFluxStatus(context, "/taken")).isEqualTo(409);
            assertThat(webFluxStatus(context, "/failed")).isEqualTo(503);
        });
        runner.withBean(OwnHandler.class)
                .run(context -> assertThat(webFluxStatus(context, "/taken")).isEqualTo(423));
    }

    private static int mvcStatus(WebApplicationContext context, String path) throws Exception {
        var response = MockMvcBuilders.webAppContextSetup(context)
                .build()
                .perform(MockMvcRequestBuilders.get(path))
                .andReturn()
                .getResponse();
        assertThat(response.getErrorMessage() + response.getContentAsString()).doesNotContain("secret");
        return response.getStatus();
    }

    private static int webFluxStatus(ApplicationContext context, String path) {
        MockServerHttpResponse response = new MockServerHttpResponse();
        WebHttpHandlerBuilder.applicationContext(context)
                .build()
                .handle(MockServerHttpRequest.get(path).build(), response)
                .block(Duration.ofSeconds(20));
        return Objects.requireNonNull(response.getStatusCode()).value();
    }
}

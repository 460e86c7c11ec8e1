// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockBackendException;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.integration.SummarizedWarnings;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.WebExceptionHandler;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.mvc.annotation.ResponseStatusExceptionResolver;
import reactor.core.publisher.Mono;

/** Answers 409 for a taken lock or a refused claim, and 503 for a failed store, after the exception handlers of the application have declined. */
@AutoConfiguration(beforeName = "org.springframework.boot.webflux.autoconfigure.error.ErrorWebFluxAutoConfiguration")
@ConditionalOnClass(ResponseStatusException.class)
final class HttpStatusAutoConfiguration {

    @Bean
    @Fallback
    static SummarizedWarnings polylockConflictLog() {
        return new SummarizedWarnings();
    }

    /** The answer has neither the message nor the cause, because they name locks, holders and servers. */
    private static Optional<ResponseStatusException> answerFor(
            @Nullable Throwable failure, SummarizedWarnings conflicts) {
        if (failure instanceof CompletionException || failure instanceof ExecutionException) {
            return answerFor(failure.getCause(), conflicts);
        }
        if (failure != null && (failure instanceof LockTimeoutException || isRefusedClaim(failure))) {
            conflicts.warn("A request gets the status 409: " + failure.getMessage());
            return Optional.of(new ResponseStatusException(HttpStatus.CONFLICT, "The resource is in use."));
        }
        if (failure instanceof LockBackendException) {
            LogFactory.getLog(Locked.class).warn("A request gets the status 503", failure);
            return Optional.of(
                    new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE, "The service is unavailable."));
        }
        return Optional.empty();
    }

    /** Compares the name, because the application may lack lock-jdbc. */
    private static boolean isRefusedClaim(Throwable failure) {
        return failure.getClass().getName().equals("io.polylock.jdbc.ClaimRefusedException");
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HandlerExceptionResolver.class)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static class Mvc {

        /** Has no order, so it is the last one. Spring's resolvers write the answer in the error format of the application. */
        @Bean
        @Fallback
        HandlerExceptionResolver polylockExceptionResolver(
                @Qualifier("handlerExceptionResolver") ObjectProvider<HandlerExceptionResolver> standard,
                SummarizedWarnings conflicts) {
            return (request, response, handler, failure) -> response.isCommitted()
                    ? null
                    : answerFor(failure, conflicts)
                            .map(answer -> standard.getIfAvailable(ResponseStatusExceptionResolver::new)
                                    .resolveException(request, response, handler, answer))
                            .orElse(null);
        }
    }

    /** An application that replaces the error handling of Spring Boot gets the original exception there. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnMissingBean(
            type = {
                "org.springframework.boot.webflux.error.ErrorAttributes",
                "org.springframework.boot.webflux.error.ErrorWebExceptionHandler"
            })
    static class WebFlux {

        /** Runs just before the handler of Spring Boot, which has the same order but is registered later. */
        @Bean
        @Fallback
        @Order(-1)
        WebExceptionHandler polylockWebExceptionHandler(SummarizedWarnings conflicts) {
            return (exchange, failure) -> Mono.error(
                    answerFor(failure, conflicts).map(Throwable.class::cast).orElse(failure));
        }
    }
}

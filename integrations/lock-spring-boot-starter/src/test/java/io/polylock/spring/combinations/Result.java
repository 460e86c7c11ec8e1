// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.core.codec.CharSequenceEncoder;
import org.springframework.http.HttpEntity;
import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.EncoderHttpMessageWriter;
import org.springframework.http.codec.HttpMessageWriter;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.web.server.MockServerWebExchange;
import org.springframework.web.reactive.function.BodyInserters;
import org.springframework.web.reactive.function.server.ServerResponse;
import org.springframework.web.reactive.result.view.ViewResolver;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The value that a method returns, whatever it has declared. */
// The functions have no state, and the receiver of a result gets its future.
@SuppressWarnings({"ImmutableEnumChecker", "FutureReturnValueIgnored"})
enum Result {
    VALUE((work, later) -> new Box(List.of("value", Optional.empty(), Mono.just(1)))),
    RESPONSE_WITH_VALUE((work, later) -> built(ServerResponse.ok().body(BodyInserters.fromValue("value")))),
    RESPONSE_WITHOUT_BODY((work, later) -> built(ServerResponse.noContent().build())),
    FUTURE((work, later) -> later.thenRun(work)),
    FUTURE_OF_A_STREAM((work, later) -> later.thenApply(done -> stream(work))),
    STREAM((work, later) -> stream(work)),
    FUNCTION((work, later) -> work),
    CALLABLE((work, later) -> Executors.callable(work)),
    MONO((work, later) -> mono(work)),
    OPTIONAL_FUTURE((work, later) -> Optional.of(later.thenRun(work))),
    RECORD_WITH_MONOS((work, later) -> new Box(Map.of("parts", List.of(mono(work))))),
    ENTITY_WITH_FLUX((work, later) -> ResponseEntity.ok(mono(work).flux())),
    RESPONSE_WITH_FLUX(
            (work, later) -> built(ServerResponse.ok().body(mono(work).flux(), String.class))),
    ENTITY_WITH_MONO((work, later) -> ResponseEntity.ok(mono(work))),
    RESPONSE_WITH_MONO((work, later) -> built(ServerResponse.ok().body(mono(work), String.class))),
    RESPONSE_WITH_INSERTER(
            (work, later) -> built(ServerResponse.ok().body(BodyInserters.fromPublisher(mono(work), String.class)))),
    RESPONSE_AFTER_MONO(
            (work, later) -> built(ServerResponse.noContent().build(mono(work).then())));

    private record Box(Object content) {}

    private record Codecs(List<HttpMessageWriter<?>> messageWriters, List<ViewResolver> viewResolvers)
            implements ServerResponse.Context {}

    private final BiFunction<Runnable, CompletableFuture<Void>, Object> factory;

    Result(BiFunction<Runnable, CompletableFuture<Void>, Object> factory) {
        this.factory = factory;
    }

    private static Mono<String> mono(Runnable work) {
        return Mono.fromRunnable(work).thenReturn("body");
    }

    private static Stream<?> stream(Runnable work) {
        return Stream.of(work).peek(Runnable::run);
    }

    private static Object built(Mono<ServerResponse> response) {
        return response.toFuture().join();
    }

    /** @param later completes after the caller has ended */
    Object of(Runnable work, CompletableFuture<Void> later) {
        return factory.apply(work, later);
    }

    /** Returns true if the work runs when the receiver asks for it, or is hidden in another value. */
    boolean isLate() {
        return compareTo(FUTURE) > 0;
    }

    boolean isResponseWithMono() {
        return compareTo(ENTITY_WITH_MONO) >= 0;
    }

    /** Does what the receiver of the value would do. */
    void consume(@Nullable Object value) {
        if (value instanceof CompletableFuture<?> future) {
            consume(future.exceptionally(cancelled -> null).join());
        } else if (value instanceof Stream<?> stream) {
            stream.forEach(element -> {});
        } else if (value instanceof Runnable function) {
            function.run();
        } else if (value instanceof Publisher<?> publisher) {
            Flux.from(publisher).blockLast(Judge.PATIENCE);
        } else if (value instanceof Callable<?> function) {
            consume(Mono.fromCallable(function));
        } else if (value instanceof Optional<?> optional) {
            optional.ifPresent(this::consume);
        } else if (value instanceof Box box) {
            consume(box.content());
        } else if (value instanceof Map<?, ?> map) {
            map.values().forEach(this::consume);
        } else if (value instanceof List<?> list) {
            list.forEach(this::consume);
        } else if (value instanceof HttpEntity || value instanceof ServerResponse) {
            consume(bodyOf(value));
        }
    }

    static Flux<?> bodyOf(Object response) {
        if (response instanceof HttpEntity<?> entity) {
            return Flux.from((Publisher<?>) Objects.requireNonNull(entity.getBody()));
        }
        Codecs codecs =
                new Codecs(List.of(new EncoderHttpMessageWriter<>(CharSequenceEncoder.allMimeTypes())), List.of());
        return ((ServerResponse) response)
                .writeTo(MockServerWebExchange.from(MockServerHttpRequest.post("/")), codecs)
                .flux();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import static net.bytebuddy.matcher.ElementMatchers.isDeclaredBy;

import io.polylock.spring.Locked;
import io.polylock.spring.ReleaseAfter;
import java.lang.annotation.Annotation;
import java.lang.invoke.MethodHandles;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.dynamic.loading.ClassLoadingStrategy;
import net.bytebuddy.implementation.SuperMethodCall;
import org.springframework.context.ApplicationContext;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The annotations of a locked method. Its transaction uses the primary transaction manager. */
record Declaration(Optional<Propagation> propagation, ReleaseAfter releaseAfter) {

    static final List<Declaration> ALL = Stream.concat(
                    Stream.of(Propagation.values())
                            .map(each -> new Declaration(Optional.of(each), ReleaseAfter.CALLER_TRANSACTION)),
                    Stream.of(
                            new Declaration(Optional.empty(), ReleaseAfter.CALLER_TRANSACTION),
                            new Declaration(Optional.of(Propagation.REQUIRES_NEW), ReleaseAfter.OWN_TRANSACTION)))
            .toList();

    /** A method for each kind of declared result. */
    public static class Service {
        public Object blocking(int key, Supplier<?> body) {
            return body.get();
        }

        public Mono<?> mono(int key, Mono<?> body) {
            return body;
        }

        public Flux<?> flux(int key, Flux<?> body) {
            return body;
        }
    }

    /** Returns a bean whose methods have the annotations. */
    Service beanIn(ApplicationContext context) {
        Stream<Annotation> annotations = Stream.concat(
                Stream.of(
                        annotation(Locked.class, Map.of("value", "call", "key", "#p0", "releaseAfter", releaseAfter))),
                propagation.stream().map(each -> annotation(Transactional.class, Map.of("propagation", each))));
        Class<? extends Service> type = new ByteBuddy()
                .subclass(Service.class)
                .method(isDeclaredBy(Service.class))
                .intercept(SuperMethodCall.INSTANCE)
                .annotateMethod(annotations.toList())
                .make()
                .load(Service.class.getClassLoader(), ClassLoadingStrategy.UsingLookup.of(MethodHandles.lookup()))
                .getLoaded();
        return context.getAutowireCapableBeanFactory().createBean(type);
    }

    private static Annotation annotation(Class<? extends Annotation> type, Map<String, ?> attributes) {
        return MergedAnnotation.of(type, attributes).synthesize();
    }

    boolean hasAnyOf(Propagation... propagations) {
        return propagation.filter(List.of(propagations)::contains).isPresent();
    }

    @Override
    public String toString() {
        return releaseAfter == ReleaseAfter.OWN_TRANSACTION
                ? "OWN_TRANSACTION"
                : propagation.map(Propagation::name).orElse("NO_ANNOTATION");
    }
}

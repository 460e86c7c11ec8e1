// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.spi.LockName;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.expression.ParseException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.util.ClassUtils;

/** Reads and checks {@link Locked} annotations when the application starts. */
final class LockedMethodReader {

    private static final String PROXY = "Spring intercepts only calls that go through its proxy";

    /** The smallest TTL with renewal. */
    private static final Duration SMALLEST_TTL = Duration.ofMillis(300);

    private static final Pattern ONE_TO_HUNDRED = Pattern.compile("[1-9][0-9]?|100");
    private static final Pattern EXPRESSION = Pattern.compile("#[{\\p{L}_]");

    private final OneTimeWarnings warnings = new OneTimeWarnings();
    private final ConfigurableBeanFactory beans;
    private final ObjectProvider<PolylockProperties> properties;

    LockedMethodReader(ConfigurableBeanFactory beans, ObjectProvider<PolylockProperties> properties) {
        this.beans = beans;
        this.properties = properties;
    }

    /**
     * Reads the annotation of a method.
     *
     * @throws InvalidSetupException if the annotation cannot work on this method, or has an invalid value
     */
    LockedMethod read(LockedDeclaration declaration) {
        Locked annotation = declaration.annotation().synthesize();
        String description = declaration.toString();
        checkMethod(declaration);
        ResultKind resultKind = ResultKind.of(declaration.method(), declaration.beanType(), description);
        if (resultKind == ResultKind.FLUX && !isPresent("reactor.core.publisher.Flux")) {
            throw new InvalidSetupException(
                    "@Locked needs Reactor for the Publisher of " + description, "add io.projectreactor:reactor-core");
        }
        if (annotation.ifLocked() == IfLocked.SKIP) {
            checkSkippable(declaration.method(), description);
        }
        if (annotation.releaseAfter() == ReleaseAfter.OWN_TRANSACTION
                && !(isPresent("org.springframework.transaction.TransactionDefinition")
                        && TransactionAttributes.requiresNew(declaration))) {
            throw new InvalidSetupException(
                    "@Locked would release the lock of " + description + " before the commit of its caller",
                    "add @Transactional(propagation = REQUIRES_NEW), or remove releaseAfter = OWN_TRANSACTION");
        }
        try {
            boolean skips = annotation.ifLocked() == IfLocked.SKIP;
            PolylockProperties defaults = properties.getObject();
            // A call that is skipped if the lock is taken must not run after the other owner has done the work.
            Duration waitFor = duration(annotation.waitFor()).orElse(skips ? Duration.ZERO : defaults.waitFor());
            Duration ttl = duration(annotation.ttl()).orElse(defaults.ttl());
            if (waitFor.isNegative() || ttl.compareTo(SMALLEST_TTL) < 0) {
                throw new IllegalArgumentException("waitFor must not be negative but is " + waitFor
                        + ", and ttl must be at least " + SMALLEST_TTL + " but is " + ttl);
            }
            Duration minHold = duration(annotation.minHold()).orElse(Duration.ZERO);
            Optional<Duration> maxHold = duration(annotation.maxHold());
            checkHolds(minHold, maxHold);
            return new LockedMethod(
                    description,
                    ResolvableType.forMethodReturnType(declaration.method(), declaration.beanType())
                            .toClass(),
                    resultKind,
                    name(annotation.value(), description),
                    resolve(annotation.key()).map(key -> new LockKey(declaration, key, beans)),
                    waitFor,
                    ttl,
                    minHold,
                    maxHold,
                    resolve(annotation.permits())
                            .map(LockedMethodReader::permits)
                            .orElse(1),
                    annotation.releaseAfter(),
                    annotation.ifLocked());
        } catch (IllegalArgumentException | ParseException e) {
            throw new InvalidSetupException(
                    "@Locked on " + description + " has an invalid value (" + e.getMessage() + ")",
                    "correct this value");
        }
    }

    private String name(String value, String description) {
        String name = new LockName(resolve(value).orElse("")).value();
        if (EXPRESSION.matcher(name).find()) {
            warnings.warn("@Locked on " + description + " uses \"" + name
                    + "\" literally as its lock name: move the expression to the attribute key");
        }
        return name;
    }

    private Optional<Duration> duration(String text) {
        return resolve(text).map(DurationStyle::detectAndParse);
    }

    /** Replaces placeholders, and returns nothing for a blank result. */
    private Optional<String> resolve(String text) {
        String resolved = Objects.requireNonNullElse(beans.resolveEmbeddedValue(text), "");
        if (resolved.contains("${")) {
            throw new IllegalArgumentException("a property in \"" + text + "\" is not set");
        }
        return resolved.isBlank() ? Optional.empty() : Optional.of(resolved);
    }

    private boolean isPresent(String className) {
        return ClassUtils.isPresent(className, beans.getBeanClassLoader());
    }

    private static int permits(String text) {
        if (!ONE_TO_HUNDRED.matcher(text.strip()).matches()) {
            throw new IllegalArgumentException("permits must be a number from 1 to 100 but is " + text);
        }
        return Integer.parseInt(text.strip());
    }

    private static void checkHolds(Duration minHold, Optional<Duration> maxHold) {
        if (minHold.isNegative()) {
            throw new IllegalArgumentException("minHold must not be negative but is " + minHold);
        }
        if (maxHold.isPresent() && (maxHold.get().isZero() || maxHold.get().compareTo(minHold) < 0)) {
            throw new IllegalArgumentException("maxHold must be positive and at least minHold but is " + maxHold.get());
        }
    }

    private static void checkMethod(LockedDeclaration declaration) {
        Method method = declaration.method();
        int modifiers = method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL);
        if (modifiers != 0) {
            throw declaration.noEffect(PROXY, "remove '" + Modifier.toString(modifiers) + "' from the method");
        }
        if ((method.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) == 0
                && !method.getDeclaringClass()
                        .getPackageName()
                        .equals(declaration.beanType().getPackageName())) {
            throw declaration.noEffect("Spring's proxy is in another package", "make the method protected or public");
        }
        if (AnnotatedElementUtils.getAllMergedAnnotations(declaration.annotatedMethod(), Locked.class)
                        .size()
                > 1) {
            throw new InvalidSetupException(
                    "Only one of the @Locked annotations of " + declaration + " would apply",
                    "keep one, and give it a list as its key");
        }
    }

    private static void checkSkippable(Method method, String description) {
        MethodParameter result = new MethodParameter(method, -1);
        Class<?> type = result.getParameterType();
        boolean needsValue = KotlinDetector.isSuspendingFunction(method) ? !result.isOptional() : type.isPrimitive();
        if (needsValue && type != void.class) {
            throw new InvalidSetupException(
                    "@Locked cannot skip " + description + ", because " + type + " has no value for \"nothing\"",
                    "return an Optional in Java or a nullable type in Kotlin, or remove ifLocked = SKIP");
        }
    }

    /** A class of its own, because the application may lack spring-tx. */
    private static final class TransactionAttributes {
        static boolean requiresNew(LockedDeclaration declaration) {
            TransactionDefinition transaction = new AnnotationTransactionAttributeSource(false)
                    .getTransactionAttribute(declaration.annotatedMethod(), declaration.beanType());
            return transaction != null
                    && transaction.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW;
        }
    }
}

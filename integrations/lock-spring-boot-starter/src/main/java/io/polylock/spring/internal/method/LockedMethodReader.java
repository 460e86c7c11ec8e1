// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.LockMode;
import io.polylock.internal.DurationText;
import io.polylock.spi.LockName;
import io.polylock.spring.IfLocked;
import io.polylock.spring.Locked;
import io.polylock.spring.ReleaseAfter;
import io.polylock.spring.internal.support.InvalidSetupException;
import io.polylock.spring.internal.support.PolylockProperties;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.expression.ParseException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.util.ClassUtils;

/** Reads and checks {@link Locked} annotations when the application starts. */
public final class LockedMethodReader {

    private static final String PROXY = "Spring intercepts only calls that go through its proxy";

    /** The propagation of a method that runs without a transaction of its own. */
    private static final String NO_TRANSACTION = "NOT_SUPPORTED";

    /** The smallest TTL with renewal. */
    private static final Duration SMALLEST_TTL = Duration.ofMillis(300);

    private static final Pattern ONE_TO_HUNDRED = Pattern.compile("[1-9][0-9]?|100");
    private static final Pattern EXPRESSION = Pattern.compile("#[{\\p{L}_]");

    private final ConfigurableBeanFactory beans;
    private final ObjectProvider<PolylockProperties> properties;

    public LockedMethodReader(ConfigurableBeanFactory beans, ObjectProvider<PolylockProperties> properties) {
        this.beans = beans;
        this.properties = properties;
    }

    /**
     * Reads the annotations of a method.
     *
     * @throws InvalidSetupException if they cannot work on this method, have an invalid value, or contradict each other
     */
    LockedMethod read(LockedDeclaration declaration) {
        List<Locked> annotations = declaration.annotations().stream()
                .map(MergedAnnotation::synthesize)
                .toList();
        String description = declaration.toString();
        checkMethod(declaration);
        ResultKind resultKind = ResultKind.of(declaration.method(), declaration.beanType(), description);
        if (resultKind == ResultKind.FLUX && !isPresent("reactor.core.publisher.Flux")) {
            throw new InvalidSetupException(
                    "@Locked needs Reactor for the Publisher of " + description, "add io.projectreactor:reactor-core");
        }
        IfLocked ifLocked = common(annotations.stream().map(Locked::ifLocked), "ifLocked", declaration);
        ReleaseAfter releaseAfter = common(annotations.stream().map(Locked::releaseAfter), "releaseAfter", declaration);
        if (ifLocked == IfLocked.SKIP) {
            checkSkippable(declaration.method(), description);
        }
        try {
            List<DeclaredLock> locks =
                    annotations.stream().map(each -> lock(each, declaration)).toList();
            checkOverlaps(locks, declaration);
            checkRelease(releaseAfter, locks, declaration);
            return new LockedMethod(
                    description,
                    LockedMethod.nameOf(locks, description),
                    ResolvableType.forMethodReturnType(declaration.method(), declaration.beanType())
                            .toClass(),
                    resultKind,
                    locks,
                    common(annotations.stream().map(this::waitFor), "waitFor", declaration),
                    releaseAfter,
                    ifLocked,
                    new FailedHolds());
        } catch (IllegalArgumentException | ParseException e) {
            throw new InvalidSetupException(
                    "@Locked on " + description + " has an invalid value (" + e.getMessage() + ")",
                    "correct this value");
        }
    }

    /** Returns the value of an attribute that applies to the whole call. */
    private static <T> T common(Stream<T> values, String attribute, LockedDeclaration declaration) {
        List<T> different = values.distinct().toList();
        if (different.size() > 1) {
            throw new InvalidSetupException(
                    "The @Locked annotations of " + declaration + " acquire their locks together, but differ in "
                            + attribute + " " + different,
                    "give each of them the same " + attribute);
        }
        return different.getFirst();
    }

    /** Refuses a release that would come before the commit of what the lock guards. */
    private void checkRelease(ReleaseAfter releaseAfter, List<DeclaredLock> locks, LockedDeclaration declaration) {
        if (releaseAfter == ReleaseAfter.CALLER_TRANSACTION) {
            return;
        }
        String propagation = isPresent("org.springframework.transaction.TransactionDefinition")
                ? TransactionAttributes.propagation(declaration)
                : NO_TRANSACTION;
        String early = "@Locked would release the lock of " + declaration + " before the commit of its caller";
        if (releaseAfter == ReleaseAfter.OWN_TRANSACTION && !propagation.equals("REQUIRES_NEW")) {
            throw new InvalidSetupException(
                    early, "add @Transactional(propagation = REQUIRES_NEW), or remove releaseAfter = OWN_TRANSACTION");
        }
        if (releaseAfter == ReleaseAfter.METHOD
                && !Set.of(NO_TRANSACTION, "NEVER").contains(propagation)) {
            throw new InvalidSetupException(
                    "@Locked on " + declaration
                            + " has releaseAfter = METHOD, but @Transactional on the method or its class gives it a transaction",
                    "move the method to a class without @Transactional, or remove releaseAfter = METHOD");
        }
        if (releaseAfter == ReleaseAfter.METHOD
                && locks.stream().anyMatch(lock -> lock.settings().guardsData())) {
            throw new InvalidSetupException(
                    early + ", although the lock guards data",
                    "set fenced = false if it only limits calls to another system, or remove releaseAfter = METHOD");
        }
    }

    private static void checkOverlaps(List<DeclaredLock> locks, LockedDeclaration declaration) {
        for (DeclaredLock lock : locks) {
            if (locks.stream()
                    .anyMatch(other -> lock.overlaps(other) && !lock.settings().equalsExceptMode(other.settings()))) {
                throw new InvalidSetupException(
                        "Two @Locked annotations of " + declaration + " can name the same lock of \"" + lock.name()
                                + "\" with different settings",
                        "give both the same ttl, minHold, maxHold and permits, and the same value of fenced");
            }
        }
    }

    private Duration waitFor(Locked annotation) {
        // A call that is skipped if the lock is taken must not run after the other owner has done the work.
        Duration waitFor = duration(annotation.waitFor())
                .orElse(
                        annotation.ifLocked() == IfLocked.SKIP
                                ? Duration.ZERO
                                : properties.getObject().waitFor());
        if (waitFor.isNegative()) {
            throw new IllegalArgumentException("waitFor must not be negative but is " + DurationText.exact(waitFor));
        }
        return waitFor;
    }

    private DeclaredLock lock(Locked annotation, LockedDeclaration declaration) {
        Duration ttl = duration(annotation.ttl()).orElse(properties.getObject().ttl());
        if (ttl.compareTo(SMALLEST_TTL) < 0) {
            throw new IllegalArgumentException(
                    "ttl must be at least " + DurationText.exact(SMALLEST_TTL) + " but is " + DurationText.exact(ttl));
        }
        Duration minHold = duration(annotation.minHold()).orElse(Duration.ZERO);
        Optional<Duration> maxHold = duration(annotation.maxHold())
                .or(() -> properties.getObject().maxHoldAbove(minHold))
                .filter(limit -> !limit.isZero());
        checkHolds(minHold, maxHold);
        int permits =
                resolve(annotation.permits()).map(LockedMethodReader::permits).orElse(1);
        if (permits > 1 && annotation.mode() == LockMode.READ) {
            throw new InvalidSetupException(
                    "@Locked on " + declaration + " has mode = READ and permits = " + permits
                            + ", but readers share a lock with one permit",
                    "remove permits, or remove mode = READ");
        }
        return new DeclaredLock(
                annotation.value().isEmpty() && resolve(annotation.key()).isPresent()
                        ? ""
                        : name(annotation.value(), declaration.toString()),
                resolve(annotation.key()).map(key -> new LockKey(declaration, key, beans)),
                new LockSettings(
                        ttl,
                        minHold,
                        maxHold,
                        permits,
                        annotation.mode(),
                        annotation.fenced() ? LockSettings.Fencing.ON : LockSettings.Fencing.OFF));
    }

    private String name(String value, String description) {
        String name = new LockName(resolve(value).orElse("")).value();
        if (EXPRESSION.matcher(name).find()) {
            throw new InvalidSetupException(
                    "@Locked on " + description + " would use \"" + name + "\" literally as its lock name",
                    "move the expression to the attribute key, or write a name with # there in single quotes");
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
            throw new IllegalArgumentException("minHold must not be negative but is " + DurationText.exact(minHold));
        }
        if (maxHold.isPresent() && maxHold.get().compareTo(minHold) < 0) {
            throw new IllegalArgumentException(
                    "maxHold must be 0 for no limit, or at least minHold, but is " + DurationText.exact(maxHold.get()));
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
        static String propagation(LockedDeclaration declaration) {
            TransactionDefinition transaction = new AnnotationTransactionAttributeSource(false)
                    .getTransactionAttribute(declaration.annotatedMethod(), declaration.beanType());
            return Stream.of(Propagation.values())
                    .filter(each -> transaction != null && each.value() == transaction.getPropagationBehavior())
                    .map(Propagation::name)
                    .findFirst()
                    .orElse(NO_TRANSACTION);
        }
    }
}

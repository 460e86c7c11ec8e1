// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.spi.LockName;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.expression.ParseException;

/** Reads and checks {@link Locked} annotations when the application starts. */
final class LockedMethodReader {

    private static final String PROXY = "Spring intercepts only calls that go through its proxy";

    /** The smallest TTL with renewal. */
    private static final Duration SMALLEST_TTL = Duration.ofMillis(300);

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
    LockedMethod read(Method method, Class<?> beanType, Locked annotation) {
        String description = method.getDeclaringClass().getSimpleName() + "." + method.getName();
        checkMethod(method, description);
        checkResult(method, annotation.ifLocked(), description);
        try {
            boolean skips = annotation.ifLocked() == IfLocked.SKIP;
            PolylockProperties defaults = properties.getObject();
            // A call that is skipped if the lock is taken must not run after the other owner has done the work.
            Duration waitFor = duration(annotation.waitFor(), skips ? Duration.ZERO : defaults.waitFor());
            Duration ttl = duration(annotation.ttl(), defaults.ttl());
            if (waitFor.isNegative() || ttl.compareTo(SMALLEST_TTL) < 0) {
                throw new IllegalArgumentException("waitFor must not be negative but is " + waitFor
                        + ", and ttl must be at least " + SMALLEST_TTL + " but is " + ttl);
            }
            return new LockedMethod(
                    description,
                    method.getReturnType(),
                    ResultKind.of(method, beanType, description),
                    new LockName(annotation.value()).value(),
                    Optional.of(annotation.key())
                            .filter(key -> !key.isBlank())
                            .map(key -> new LockKey(method, key, beans)),
                    waitFor,
                    ttl,
                    duration(annotation.minHold(), Duration.ZERO),
                    Optional.of(annotation.maxHold())
                            .filter(text -> !text.isBlank())
                            .map(text -> duration(text, Duration.ZERO)),
                    annotation.releaseAfter(),
                    annotation.ifLocked());
        } catch (IllegalArgumentException | ParseException e) {
            throw new InvalidSetupException(
                    "@Locked on " + description + " has an invalid value (" + e.getMessage() + ")",
                    "correct this value");
        }
    }

    private Duration duration(String text, Duration otherwise) {
        String resolved = Optional.ofNullable(beans.resolveEmbeddedValue(text)).orElse("");
        return resolved.isBlank() ? otherwise : DurationStyle.detectAndParse(resolved);
    }

    private static void checkMethod(Method method, String description) {
        int modifiers = method.getModifiers() & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL);
        if (modifiers != 0) {
            throw new InvalidSetupException(
                    "@Locked has no effect on " + description + ", because " + PROXY,
                    "remove '" + Modifier.toString(modifiers) + "' from the method");
        }
    }

    private static void checkResult(Method method, IfLocked ifLocked, String description) {
        Class<?> type = method.getReturnType();

        if (ifLocked == IfLocked.SKIP && type.isPrimitive() && type != void.class) {
            throw new InvalidSetupException(
                    "@Locked cannot skip " + description + ", because " + type + " has no value for \"nothing\"",
                    "return an Optional, or remove ifLocked = SKIP");
        }
    }
}

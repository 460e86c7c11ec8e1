// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockTimeoutException;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/**
 * An optional bean that replaces the timeout of a {@link Locked} method by an exception of the application. It is not asked for a call
 * that is skipped, or for a failure of the store.
 */
@FunctionalInterface
public interface LockTimeoutTranslator {

    /**
     * Returns the exception for the caller, which may be the timeout itself.
     *
     * @param timeout names the lock that was taken
     * @param method the method that did not run, with its annotations
     * @param arguments those of the call
     */
    RuntimeException translate(LockTimeoutException timeout, Method method, @Nullable Object[] arguments);
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import java.lang.reflect.Method;
import java.util.Optional;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The transaction that Spring's test framework puts around a test. It has the fixtures of the test, and is rolled back. */
final class TestTransactions {

    private static final String TYPE = "org.springframework.test.context.transaction.TestTransaction";
    private static final Optional<Method> IS_ACTIVE =
            ClassUtils.isPresent(TYPE, TestTransactions.class.getClassLoader())
                    ? Optional.of(ClassUtils.getMethod(
                            ClassUtils.resolveClassName(TYPE, TestTransactions.class.getClassLoader()), "isActive"))
                    : Optional.empty();

    private TestTransactions() {}

    /** Returns false within a further transaction, which the application has begun as it does in production. */
    static boolean isOnlyOneOfThread() {
        return OpenTransaction.all().size() <= 1
                && IS_ACTIVE
                        .map(method -> ReflectionUtils.invokeMethod(method, null))
                        .equals(Optional.of(true));
    }
}

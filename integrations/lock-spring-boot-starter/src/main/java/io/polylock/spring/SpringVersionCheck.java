// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.spring.internal.support.InvalidSetupException;
import java.util.function.Predicate;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Ends the start if Spring or Hibernate is too old. It is no auto-configuration, because an old Spring Boot may not find one, and would
 * then lock nothing.
 */
final class SpringVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    /** Looks for classes that the lowest versions have added, because a repackaged application may have no versions in its manifest. */
    @Override
    public void initialize(ConfigurableApplicationContext context) {
        // A native image hides classes, and was checked when it was built.
        if (System.getProperty("org.graalvm.nativeimage.imagecode") != null) {
            return;
        }
        Predicate<String> has = name -> ClassUtils.isPresent(name, context.getClassLoader());
        if (!has.test("org.springframework.boot.EnvironmentPostProcessor")) {
            throw new InvalidSetupException(
                    "Polylock's starter needs Spring Boot 4.0 or later",
                    "upgrade Spring Boot, or remove the starter and use a LockManager");
        }
        if (has.test("org.springframework.transaction.TransactionStatus")
                && !has.test("org.springframework.transaction.TransactionExecutionListener")) {
            throw new InvalidSetupException(
                    "Polylock's starter needs a later spring-tx to keep a lock until the commit",
                    "use the version that Spring Boot manages");
        }
        if (has.test("org.hibernate.Session") && !has.test("org.hibernate.EnabledFetchProfile")) {
            throw new InvalidSetupException(
                    "Polylock's starter needs Hibernate 7 or later", "use the version that Spring Boot manages");
        }
    }
}

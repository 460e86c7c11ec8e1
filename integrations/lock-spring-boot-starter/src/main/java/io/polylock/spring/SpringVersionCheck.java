// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.spring.internal.support.InvalidSetupException;
import java.util.function.Predicate;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/** Ends the start on a Spring that is too old. It is no auto-configuration, because Spring Boot 2 may not find one, and lock nothing. */
final class SpringVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    /** Looks for classes of Spring 6.1, because a repackaged application may have no versions in its manifest. */
    @Override
    public void initialize(ConfigurableApplicationContext context) {
        Predicate<String> has = name -> ClassUtils.isPresent("org.springframework." + name, context.getClassLoader());
        boolean isTooOld = !has.test("core.task.VirtualThreadTaskExecutor")
                || (has.test("transaction.TransactionStatus") && !has.test("transaction.TransactionExecutionListener"));
        // A native image hides classes, and was checked when it was built.
        if (isTooOld && System.getProperty("org.graalvm.nativeimage.imagecode") == null) {
            throw new InvalidSetupException(
                    "Polylock's starter needs Spring Boot 3.2 with Spring 6.1 or later to keep a lock until the commit",
                    "upgrade Spring Boot, or remove the starter and use a LockManager");
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.core.io.DefaultResourceLoader;

/** Hides a class that an old library lacks. SpringBootVersionsIT starts an application on a real Spring Boot 3.5. */
class SpringVersionCheckTest {

    static class Shop {}

    @ParameterizedTest
    @CsvSource({
        "org.springframework.transaction.TransactionExecutionListener, needs a later spring-tx",
        "org.hibernate.EnabledFetchProfile, needs Hibernate 7 or later"
    })
    void aLibraryThatIsTooOldEndsTheStart(Class<?> missing, String message) {
        SpringApplication application =
                new SpringApplication(new DefaultResourceLoader(new FilteredClassLoader(missing)), Shop.class);
        application.setWebApplicationType(WebApplicationType.NONE);

        assertThatIllegalStateException().isThrownBy(application::run).withMessageContaining(message);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks.beans;

import java.util.List;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.context.annotation.Bean;

/** The configurations of the compared applications, apart from test slices. */
final class Applications {

    private static final String STARTER = "io.polylock.spring.PolylockAutoConfiguration";

    static final List<String> NAMES = Stream.of(Plain.class, WithLater.class, WithEarlier.class)
            .map(Class::getName)
            .toList();

    private Applications() {}

    @EnableAutoConfiguration
    static final class Plain {}

    @EnableAutoConfiguration
    @ImportAutoConfiguration(AfterStarter.class)
    static final class WithLater {}

    @EnableAutoConfiguration
    @ImportAutoConfiguration(BeforeStarter.class)
    static final class WithEarlier {}

    /** Comes first by its name, so that it moves the starter forward. */
    @AutoConfiguration(afterName = STARTER)
    static final class AfterStarter {

        @Bean
        @ConditionalOnBean(name = {"polylockManager", "polylockLockProvider"})
        String polylockUser() {
            return "";
        }
    }

    /** Comes late, as with a name after "org.springframework", unless the starter moves it forward. */
    @AutoConfigureOrder(1)
    @AutoConfiguration(
            beforeName = STARTER,
            afterName = "org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration")
    static final class BeforeStarter {}
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.spring.Locked;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** A Spring Boot application with the starter and its defaults. */
record LockedMethods(ConfigurableApplicationContext application, Orders orders) implements LockRunner, Rush.Caller {

    /** Not final, because Spring creates a subclass. */
    @EnableAutoConfiguration
    static class Orders {

        @Locked(value = "bench", key = "#name", waitFor = "1m")
        public void run(String name, Runnable work) {
            work.run();
        }

        @Locked(value = "bench", key = "#name", waitFor = Rush.WAIT_MILLIS + "ms")
        public void runInRush(String name, Runnable work) {
            work.run();
        }
    }

    static LockRunner open(String url) {
        ConfigurableApplicationContext application = new SpringApplicationBuilder(Orders.class)
                .properties("polylock.url=" + url, "spring.main.banner-mode=off", "logging.level.root=error")
                .run();
        return new LockedMethods(application, application.getBean(Orders.class));
    }

    @Override
    public void run(String name, Runnable work) {
        orders.run(name, work);
    }

    @Override
    public void runOrTimeOut(String name, Runnable work) {
        orders.runInRush(name, work);
    }

    @Override
    public void close() {
        application.close();
    }
}

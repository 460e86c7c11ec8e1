// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockTimeoutException;
import io.polylock.spring.Locked;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;

/** An application for {@link ApplicationServer} whose locked methods return values and futures. */
public final class DeployedShop implements Consumer<List<String>> {

    @EnableAutoConfiguration
    @Import({Orders.class, Checkout.class})
    static class Shop {}

    static class Orders {

        @Locked(value = "orders", waitFor = "100ms")
        CompletableFuture<String> pay(CompletableFuture<String> work) {
            return work;
        }
    }

    static class Checkout {

        @Locked("orders")
        void underTheSameLock(Runnable calls) {
            calls.run();
        }
    }

    @Override
    public void accept(List<String> urls) {
        try (ConfigurableApplicationContext shop = new SpringApplicationBuilder(Shop.class)
                .web(WebApplicationType.NONE)
                .registerShutdownHook(false)
                .properties("polylock.url=" + urls.get(0), "spring.main.banner-mode=off")
                .run()) {
            Orders orders = shop.getBean(Orders.class);
            Checkout checkout = shop.getBean(Checkout.class);
            CompletableFuture<String> work = new CompletableFuture<>();
            CompletableFuture<String> paid = orders.pay(work);
            assertThatThrownBy(() -> orders.pay(work)).isInstanceOf(LockTimeoutException.class);
            work.complete("paid");
            paid.join();

            CompletableFuture<String> nestedWork = new CompletableFuture<>();
            checkout.underTheSameLock(() -> {
                var _ = orders.pay(nestedWork);
                assertThatThrownBy(() -> orders.pay(nestedWork)).isInstanceOf(LockTimeoutException.class);
            });
            nestedWork.complete("paid");
            checkout.underTheSameLock(() -> {});
        }
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.shop;

import io.polylock.spring.Locked;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.stereotype.Service;

@SpringBootApplication
public class ShopApplication {

    public static void main(String[] args) {
        try (var application = SpringApplication.run(ShopApplication.class, args)) {
            application.getBean(Orders.class).pay(42);
        }
    }

    @Service
    static class Orders {

        @Locked(value = "orders", key = "#id", minHold = "1m") // the minimum hold gives you time to see the lock
        public void pay(long id) {
            System.out.println("only this process pays order " + id);
        }
    }
}

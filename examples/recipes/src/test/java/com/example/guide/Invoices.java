// SPDX-License-Identifier: Apache-2.0
package com.example.guide;

import io.polylock.LockManager;
import java.time.Duration;

class Invoices {

    private final LockManager locks; // one for the application: LockManager.open("redis://localhost:6379")

    Invoices(LockManager locks) {
        this.locks = locks;
    }

    String send(long order) throws InterruptedException {
        return locks.lock("orders/" + order).call(Duration.ofSeconds(5), lease -> "sent invoice " + order);
    }
}

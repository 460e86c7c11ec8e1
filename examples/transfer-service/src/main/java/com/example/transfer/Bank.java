// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import static io.polylock.spring.ReleaseAfter.METHOD;

import io.polylock.spring.Locked;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;
import org.springframework.web.client.RestClient;

/** The bank that receives payouts. It allows three calls at a time, from all processes together. */
@Component
class Bank {

    private final RestClient client;

    Bank(@Value("${bank.url}") String url) {
        client = RestClient.create(url);
    }

    // snippet: call-to-a-bank
    @Locked(value = "bank", permits = "3", releaseAfter = METHOD)
    public void send(Payout payout) {
        client.post()
                .uri("/payments")
                .header("Idempotency-Key", payout.id().toString())
                .body(payout)
                .retrieve()
                .toBodilessEntity();
    }
    // end
}

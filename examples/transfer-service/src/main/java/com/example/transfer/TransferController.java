// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import static org.springframework.http.HttpStatus.CONFLICT;
import static org.springframework.http.HttpStatus.UNPROCESSABLE_CONTENT;

import io.polylock.LockTimeoutException;
import java.time.Duration;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class TransferController {

    private final TransferService service;
    private final PayoutService payouts;

    TransferController(TransferService service, PayoutService payouts) {
        this.service = service;
        this.payouts = payouts;
    }

    @PostMapping("/transfers")
    void transfer(@RequestBody Transfer transfer) {
        service.transfer(transfer);
    }

    @PostMapping("/payouts")
    void pay(@RequestBody Payout payout) {
        payouts.pay(payout);
    }

    @GetMapping("/accounts/{account}/balance")
    ResponseEntity<Long> balance(@PathVariable long account) {
        return ResponseEntity.of(service.balance(account));
    }

    /** Tells the client when the lock is free at the latest, even if its holder has crashed. */
    @ExceptionHandler
    ResponseEntity<ProblemDetail> accountIsLocked(LockTimeoutException timeout) {
        long seconds = timeout.freeIn().orElse(Duration.ZERO).toSeconds() + 1;
        return ResponseEntity.status(CONFLICT)
                .header(HttpHeaders.RETRY_AFTER, Long.toString(seconds))
                .body(ProblemDetail.forStatusAndDetail(CONFLICT, "an account or the bank is busy"));
    }

    @ExceptionHandler
    ProblemDetail transferIsRefused(TransferRefusedException refusal) {
        return ProblemDetail.forStatusAndDetail(UNPROCESSABLE_CONTENT, refusal.getMessage());
    }
}

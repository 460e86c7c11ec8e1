// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import io.polylock.spring.Locked;
import java.util.Optional;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class PayoutService {

    private final AccountRepository accounts;
    private final ReceiptRepository receipts;
    private final Bank bank;

    PayoutService(AccountRepository accounts, ReceiptRepository receipts, Bank bank) {
        this.accounts = accounts;
        this.receipts = receipts;
        this.bank = bank;
    }

    /** A rollback does not undo the call to the bank, and the client then sends the payout again. The bank ignores its id the second time. */
    @Locked(value = "transfers", key = "#payout.id")
    @Locked(value = "accounts", key = "#payout.payer")
    @Transactional
    public void pay(Payout payout) {
        Transfer booking = payout.booking();
        Optional<Receipt> earlier = receipts.findById(payout.id());
        if (earlier.isEmpty()) {
            accounts.findById(payout.payer())
                    .orElseThrow(() -> new TransferRefusedException("there is no account " + payout.payer()))
                    .withdraw(payout.amount());
            bank.send(payout);
            receipts.save(new Receipt(booking));
        } else if (!earlier.get().isFor(booking)) {
            throw new TransferRefusedException("the id " + payout.id() + " belongs to another order");
        }
    }
}

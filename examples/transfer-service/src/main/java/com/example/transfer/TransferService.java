// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import io.polylock.spring.Locked;
import java.util.Optional;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class TransferService {

    private final AccountRepository accounts;
    private final ReceiptRepository receipts;

    TransferService(AccountRepository accounts, ReceiptRepository receipts) {
        this.accounts = accounts;
        this.receipts = receipts;
    }

    // snippet: request-twice
    /** Carries out a transfer once. Its id and both accounts are locked until the transaction has ended, in all processes. */
    @Locked(value = "transfers", key = "#transfer.id")
    @Locked(value = "accounts", key = "{#transfer.payer, #transfer.payee}")
    @Transactional
    public void transfer(Transfer transfer) {
        Optional<Receipt> earlier = receipts.findById(transfer.id());
        if (earlier.isEmpty()) {
            account(transfer.payer()).withdraw(transfer.amount());
            account(transfer.payee()).deposit(transfer.amount());
            receipts.save(new Receipt(transfer));
        } else if (!earlier.get().isFor(transfer)) {
            throw new TransferRefusedException("the id " + transfer.id() + " belongs to another transfer");
        }
    }
    // end

    public Optional<Long> balance(long account) {
        return accounts.findById(account).map(Account::balance);
    }

    private Account account(long id) {
        return accounts.findById(id).orElseThrow(() -> new TransferRefusedException("there is no account " + id));
    }
}

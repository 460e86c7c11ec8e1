// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

/** An account with a balance in cents. It has no version column, so only the lock and its fence prevent lost updates. */
@Entity
@Table(name = "accounts")
class Account {

    @Id
    private long id;

    private long balance;

    long balance() {
        return balance;
    }

    void withdraw(long amount) {
        if (balance < amount) {
            throw new TransferRefusedException("account " + id + " has only " + balance + " cents");
        }
        balance -= amount;
    }

    void deposit(long amount) {
        balance += amount;
    }
}

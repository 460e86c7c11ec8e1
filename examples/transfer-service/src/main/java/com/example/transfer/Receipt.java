// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A transfer that was carried out. */
@Entity
@Table(name = "transfers")
class Receipt {

    @Id
    @Nullable
    UUID id;

    long payer;
    long payee;
    long amount;

    /** For JPA. */
    Receipt() {}

    Receipt(Transfer transfer) {
        id = transfer.id();
        payer = transfer.payer();
        payee = transfer.payee();
        amount = transfer.amount();
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.data.domain.Persistable;

/** A transfer that was carried out. */
@Entity
@Table(name = "transfers")
class Receipt implements Persistable<UUID> {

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

    boolean isFor(Transfer transfer) {
        return payer == transfer.payer() && payee == transfer.payee() && amount == transfer.amount();
    }

    @Override
    public @Nullable UUID getId() {
        return id;
    }

    /** Makes {@code save} insert. It would otherwise overwrite a receipt that another transaction has just committed. */
    @Override
    public boolean isNew() {
        return true;
    }
}

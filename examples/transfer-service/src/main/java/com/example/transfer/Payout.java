// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import java.util.UUID;

/**
 * An order to pay money from an account to the bank.
 *
 * @param id the idempotency key, which the client chooses and the bank gets too
 * @param payer the account that pays
 * @param amount in cents: positive
 */
record Payout(UUID id, long payer, long amount) {

    /** The payee in the receipt of a payout. No account has this number. */
    private static final long BANK = 0;

    /** Returns the booking of this payout. */
    Transfer booking() {
        return new Transfer(id, payer, BANK, amount);
    }
}

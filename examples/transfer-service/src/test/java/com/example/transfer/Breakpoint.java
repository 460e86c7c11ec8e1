// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

/** A place in a transfer, inside its locks, at which a test can stop it. */
enum Breakpoint {
    /** The transaction has begun, and has not sent a statement yet. */
    BEGIN,
    /** The balances are written, and the starter has checked the leases and confirmed their tokens. Only the commit is left. */
    COMMIT
}

// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

class PostgresFenceProofIT extends FenceProof {

    @Override
    BankDatabase startDatabase() {
        return BankDatabase.onPostgres();
    }
}

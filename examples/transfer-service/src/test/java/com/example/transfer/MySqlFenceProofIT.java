// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import org.junit.jupiter.api.Tag;

@Tag("mysql")
class MySqlFenceProofIT extends FenceProof {

    @Override
    BankDatabase startDatabase() {
        return BankDatabase.onMySql();
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class PostgresFenceProofIT {

    private final FenceProof proof = new FenceProof("PostgresFenceProofIT", BankDatabase::onPostgres);

    @Test
    void withoutTheFenceEachFaultLosesAnUpdate() throws Exception {
        proof.withoutTheFenceEachFaultLosesAnUpdate();
    }

    @Test
    void withTheFenceTheBalancesAddUp() throws Exception {
        proof.withTheFenceTheBalancesAddUp();
    }
}

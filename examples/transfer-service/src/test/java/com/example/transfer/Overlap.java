// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import static com.example.transfer.Calls.oneCent;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Lets a fault take the locks from two transfers of one process, and lets another process use the same payers meanwhile.
 *
 * <p>One transfer is about to commit. Its successor waits in the database: without the fence to write a balance that it has
 * already read, and with the fence for its claim. The other transfer is late: it has made its claim, but reads only after its
 * successor has committed.
 */
record Overlap(BankDatabase database, RedisLocks locks, Calls calls) {

    /**
     * What a fault has caused.
     *
     * @param lostUpdates on the accounts of the four transfers
     * @param committingStatus the first HTTP status of the committing transfer
     * @param lateStatus the same for the late transfer
     * @param isLateStored whether that first attempt was committed
     */
    record Result(long lostUpdates, int committingStatus, int lateStatus, boolean isLateStored) {}

    Result cause(Fault fault, ServiceProcess holder, ServiceProcess successor) {
        List<Long> accounts = database.openAccounts(6);
        Transfer ofCommitting = oneCent(accounts.get(0), accounts.get(1));
        Transfer ofLate = oneCent(accounts.get(2), accounts.get(3));
        List<Long> held = accounts.subList(0, 4);

        StoppedTransfer committing = StoppedTransfer.at(Breakpoint.COMMIT, holder, ofCommitting, calls);
        StoppedTransfer late = StoppedTransfer.at(Breakpoint.BEGIN, holder, ofLate, calls);
        long session = committing.session();
        assertThat(held).as("locked before the %s", fault).allMatch(locks::isLocked);
        fault.strike(locks, holder, held);
        assertThat(held).as("locked after the %s", fault).noneMatch(locks::isLocked);

        confirm(successor, oneCent(ofLate.payer(), accounts.get(4)));
        CompletableFuture<Integer> waiting =
                calls.sendUntilConfirmed(successor, oneCent(ofCommitting.payer(), accounts.get(5)));
        database.awaitWaiterFor(session);
        holder.resume();
        int committingStatus = committing.finish();
        assertThat(waiting.join())
                .as("the successor of the committing transfer")
                .isEqualTo(200);
        int lateStatus = late.finish();
        boolean isLateStored = database.storedTransfers().contains(ofLate.id());
        assertThat(database.storedTransfers().contains(ofCommitting.id()))
                .as("committed after the %s", fault)
                .isTrue();

        // A holder that notices the loss at its release answers with an error, so the client sends the transfer again.
        confirm(successor, ofCommitting);
        confirm(successor, ofLate);
        return new Result(database.lostUpdates(accounts), committingStatus, lateStatus, isLateStored);
    }

    private void confirm(ServiceProcess process, Transfer transfer) {
        assertThat(calls.sendUntilConfirmed(process, transfer).join())
                .as("%s", transfer)
                .isEqualTo(200);
    }
}

// SPDX-License-Identifier: Apache-2.0
package com.example.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;

/** A transfer that holds its locks and waits at a breakpoint. */
record StoppedTransfer(ServiceProcess process, Breakpoint breakpoint, CompletableFuture<Integer> status) {

    /** Sends a transfer, and waits until it has reached the breakpoint. */
    static StoppedTransfer at(Breakpoint breakpoint, ServiceProcess process, Transfer transfer, Calls calls) {
        StoppedTransfer stopped = new StoppedTransfer(
                process, breakpoint, calls.send(process, "/transfers?stopAt=" + breakpoint, transfer));
        stopped.command("await");
        return stopped;
    }

    /** The database session of a transfer at {@link Breakpoint#COMMIT}. */
    long session() {
        return Long.parseLong(process.get("/breakpoints/session").join().body());
    }

    /** Lets the transfer proceed, and returns the status of its answer. */
    int finish() {
        command("proceed");
        return status.join();
    }

    private void command(String name) {
        assertThat(process.post("/breakpoints/" + breakpoint + "/" + name, "")
                        .join()
                        .statusCode())
                .as("%s at %s", name, breakpoint)
                .isEqualTo(200);
    }
}

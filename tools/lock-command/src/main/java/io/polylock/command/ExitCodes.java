// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

/** The exit codes that scripts can rely on. Other exit codes of {@code polylock run} are those of the command. */
final class ExitCodes {

    /** {@code ls} found no holder, or {@code release} was not confirmed. */
    static final int NO = 1;

    /** {@code ls} or {@code release} failed. */
    static final int FAILED = 2;

    /** {@code run} did not get the lock: EX_TEMPFAIL of {@code sysexits.h}. */
    static final int LOCK_IS_HELD = 75;

    /** {@code run} ended the command, because the lock was lost: the code with which {@code timeout} ends a command. */
    static final int LOCK_LOST = 124;

    /** {@code run} itself failed. This code and the next two are those of {@code env} and {@code timeout}. */
    static final int RUN_FAILED = 125;

    static final int CANNOT_START = 126;

    static final int NOT_FOUND = 127;

    private static final int SIGNAL = 128;

    private ExitCodes() {}

    static int ofSignal(int number) {
        return SIGNAL + number;
    }

    /** Returns whether an exit code is that of one of the 64 signals. */
    static boolean isOfSignal(int exitCode) {
        return exitCode > SIGNAL && exitCode <= ofSignal(64);
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

/** The defects of {@link DiskLockBackend}, for the rules about processes. */
enum DiskDefect {
    NONE("has no defect"),
    NO_EXPIRY("keeps locks after their TTL"),
    SHORT_TTL("keeps a lock for only half of its TTL"),
    DIES_WITH_HOLDER("frees the lock of a dead process before its TTL ends"),
    TOKENS_FROM_ONE("starts the fencing tokens again after an expiry"),
    BLIND_RELEASE("releases by name without comparing the owner token"),
    CHECK_THEN_ACT("checks and acquires a lock in two steps"),
    CHECK_THEN_TAKE_OVER("checks and takes over an expired lock in two steps"),
    LOCAL_TIME("stores and compares the local time of the process"),
    LOCAL_TOKENS("creates fencing tokens from the local time of the process"),
    CLIENT_COMPARES("compares the expiry with the wall clock of the process"),
    CLIENT_GRANTS("calculates the expiry of a grant from the wall clock of the process"),
    CLIENT_RENEWS("calculates the expiry of a renewal from the wall clock of the process"),
    CLIENT_PROLONGS("calculates the expiry from the wall clock of the process if that is ahead"),
    CLIENT_TOKENS("takes the wall clock of the process as the fencing token"),
    LOCAL_DIGITS("derives the file of a lock with the digits of the default locale"),
    DEFAULT_CHARSET("encodes names with the default charset"),
    OWNER_BY_CONFIGURATION("uses the same owner token for clients with the same configuration"),
    KEEPS_ALIVE("starts a thread that is not a daemon"),
    FREES_AT_EXIT("releases its locks in a shutdown hook"),
    VIRTUAL_RENEWALS("sends its renewals on a virtual thread"),
    VIRTUAL_RELEASES("sends its releases on a virtual thread"),
    VIRTUAL_HOUSEKEEPING("shares the lock of its renewals with a virtual thread");

    final String description;

    DiskDefect(String description) {
        this.description = description;
    }
}

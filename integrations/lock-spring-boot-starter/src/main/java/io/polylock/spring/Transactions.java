// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

/** The transaction and the entities of the current thread. An interface, because an application may lack spring-tx. */
interface Transactions {

    /** For applications without transactions. */
    Transactions NONE = release -> false;

    /** Lets the transaction run the release when it has ended. Returns false if there is no transaction. */
    boolean postpone(Runnable release);

    /** Reads entities again that the thread has loaded before it had the lock of this call. Within a transaction it only warns. */
    default void refreshEntities(LockedCall call) {}
}

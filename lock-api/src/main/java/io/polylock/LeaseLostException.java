// SPDX-License-Identifier: Apache-2.0
package io.polylock;

/**
 * Thrown at the end of a lease that was lost before its release. Work after the loss was not protected, because another
 * owner may have held the lock in the meantime.
 */
public final class LeaseLostException extends LockException {

    private static final long serialVersionUID = 1L;

    private final String lockName;
    private final LossCause lossCause;

    /**
     * Creates the exception.
     *
     * @param lockName the name of the lock
     * @param lossCause the cause of the loss
     */
    public LeaseLostException(String lockName, LossCause lossCause) {
        super("the lease on lock '" + lockName + "' was lost before it was released (" + lossCause
                + "), so another holder may have had it since");
        this.lockName = lockName;
        this.lossCause = lossCause;
    }

    /** Returns the name of the lock. */
    public String lockName() {
        return lockName;
    }

    /** Returns the cause of the loss. */
    public LossCause lossCause() {
        return lossCause;
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import java.util.Set;

/**
 * Opens a backend from a URL. {@link java.util.ServiceLoader} finds it, so it needs a public constructor without
 * parameters.
 */
public interface LockBackendFactory {

    /**
     * Returns the URL schemes that this factory opens, in lower case. A scheme may include a subprotocol, as in
     * {@code jdbc:oracle}. A URL goes to the factory that names its subprotocol; otherwise to one that names its scheme
     * and no subprotocols; otherwise to any that names its scheme. Two factories of equal rank cause an exception.
     */
    Set<String> schemes();

    /**
     * Opens a backend. Checks the whole URL, but leaves connecting to the first request.
     *
     * @param url the URL of the store
     * @return a backend that closes its client together with itself
     * @throws IllegalArgumentException if the URL is invalid; the message contains the permitted values and no password
     */
    LockBackend open(BackendUrl url);
}

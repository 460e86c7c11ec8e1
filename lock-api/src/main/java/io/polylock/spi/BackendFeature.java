// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import java.util.List;
import java.util.Optional;

/**
 * An additional feature of a store, beyond the three operations of {@link LockBackend}. The manager uses each feature
 * that the backend declares, and the test kit tests it.
 *
 * <p>A backend need not check the arguments of these operations, because the manager passes valid ones, and so do the
 * features that {@link io.polylock.LockManager#feature} returns. After a direct call with an invalid argument a backend
 * may throw any exception or return any answer. It must not damage stored data, and reading pages must still come to an
 * end.
 */
public sealed interface BackendFeature
        permits Fencing,
                Handover,
                AsyncRequests,
                BatchRenewal,
                ReleaseSignals,
                Inspection,
                ReadLeases,
                QuorumMember,
                AsyncQuorumMember,
                ResendingClient,
                Sharding {

    /**
     * Returns the first feature of a type from a list. Most backends implement {@link LockBackend#feature} with this
     * method.
     *
     * @param features all features of the backend
     * @param type the requested feature
     * @param <F> the feature
     * @return the implementation; empty if the list has none
     */
    static <F extends BackendFeature> Optional<F> find(List<? extends BackendFeature> features, Class<F> type) {
        for (int i = 0; i < features.size(); i++) {
            if (type.isInstance(features.get(i))) {
                return Optional.of(type.cast(features.get(i)));
            }
        }
        return Optional.empty();
    }
}

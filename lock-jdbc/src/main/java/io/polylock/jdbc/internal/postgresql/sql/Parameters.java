// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql.sql;

import io.polylock.spi.LockRequest;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The parameters of the statements for several leases. */
public final class Parameters {

    private Parameters() {}

    /** For a statement that acquires or finds several leases. */
    public static Map<String, Object> ofAll(List<LockRequest> requests) {
        return Map.of(
                "names", names(requests),
                "owners", texts(requests, request -> request.owner().value()),
                "labels", texts(requests, LockRequest::label),
                "ttls", requests.stream().mapToLong(LockRequest::ttlMicros).toArray());
    }

    /** For a statement that gives several leases new TTLs. */
    public static Map<String, Object> toChange(List<LockRequest> requests, Function<LockRequest, Long> ttl) {
        Map<String, Long> ttls = requests.stream().collect(Collectors.toMap(Parameters::key, ttl, Math::max));
        return Map.of(
                "names", names(requests),
                "keys", ttls.keySet().toArray(String[]::new),
                "ttls", ttls.values().stream().map(String::valueOf).toArray(String[]::new));
    }

    /** For {@link LockSql#RELEASE_ALL}. */
    public static Map<String, Object> toRelease(List<LockRequest> requests, String releaser) {
        return Map.of("names", names(requests), "keys", texts(requests, Parameters::key), "releaser", releaser);
    }

    /** The value of {@link SqlFragments#LEASE_KEY} for the lease of a request. */
    public static String key(LockRequest request) {
        return request.owner().value() + " " + request.name().value();
    }

    private static String[] names(List<LockRequest> requests) {
        return texts(requests, request -> request.name().value());
    }

    private static String[] texts(List<LockRequest> requests, Function<LockRequest, String> text) {
        return requests.stream().map(text).toArray(String[]::new);
    }
}

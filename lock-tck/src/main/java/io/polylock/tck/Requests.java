// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;

/** Creates copies of requests that differ in one field. */
final class Requests {

    private Requests() {}

    static LockRequest withLabel(LockRequest request, String label) {
        return new LockRequest(request.name(), request.owner(), label, request.ttl(), request.answerWithin());
    }

    static LockRequest withOwner(LockRequest request, OwnerToken owner) {
        return new LockRequest(request.name(), owner, request.label(), request.ttl(), request.answerWithin())
                .withMode(request.mode());
    }

    /**
     * Returns a request for the same lock by an owner whose token differs in one digit, to test that the whole token is compared.
     */
    static LockRequest withSimilarOwner(LockRequest request, int digit) {
        StringBuilder token = new StringBuilder(request.owner().value());
        token.setCharAt(digit, token.charAt(digit) == '0' ? '1' : '0');
        return withOwner(request, OwnerToken.of(token.toString()));
    }
}

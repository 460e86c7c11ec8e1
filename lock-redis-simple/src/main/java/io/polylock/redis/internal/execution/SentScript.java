// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.redissupport.internal.master.RoundTrip;
import io.polylock.spi.support.BatchedRequest;
import java.util.List;
import java.util.Optional;

/** A request on its way, with the arguments of its check and later with its result. */
final class SentScript {

    final BatchedRequest<Script.Call, Object> request;
    final LeaseStep step;
    final List<String> check;

    /** A result that does not complete the request yet. */
    Optional<RoundTrip.Result> open = Optional.empty();

    SentScript(BatchedRequest<Script.Call, Object> request, List<String> check) {
        this.request = request;
        this.step = request.content().step();
        this.check = check;
    }
}

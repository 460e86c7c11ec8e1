// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.permit;

import io.polylock.internal.event.EventPublisher;
import io.polylock.internal.queue.WaitQueues;
import io.polylock.spi.LockClock;
import java.time.Duration;

/**
 * The services that the permits of a manager use.
 *
 * @param answerWithin the time limit of a request
 */
public record PermitContext(
        Slots slots, WaitQueues waitQueues, LockClock clock, EventPublisher eventPublisher, Duration answerWithin) {}

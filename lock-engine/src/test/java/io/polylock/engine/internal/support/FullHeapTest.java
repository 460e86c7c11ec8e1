// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class FullHeapTest {

    @Test
    void repeatsATaskWhoseLambdaCouldNotBeLinked() {
        AtomicInteger runs = new AtomicInteger();

        FullHeap.repeat(() -> {
            if (runs.incrementAndGet() == 1) {
                throw new InternalError(new OutOfMemoryError("Java heap space"));
            }
        });

        assertThat(runs).hasValue(2);
    }

    @Test
    void doesNotRepeatATaskAfterAnotherError() {
        InternalError other = new InternalError("Java heap space");

        assertThatThrownBy(() -> FullHeap.repeat(() -> {
                    throw other;
                }))
                .isSameAs(other);
    }
}

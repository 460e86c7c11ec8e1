// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockMode;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.spi.LockName;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.AbstractCollection;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReaderAdmissionTest {

    private final ReaderAdmission admission = new ReaderAdmission();
    private final Set<Waiter> queue = new LinkedHashSet<>();
    private long visits;

    /** The queue, for an admission whose steps are counted. */
    private final Collection<Waiter> counting = new AbstractCollection<>() {
        @Override
        public Iterator<Waiter> iterator() {
            return queue.stream().peek(_ -> visits++).iterator();
        }

        @Override
        public int size() {
            return queue.size();
        }
    };

    @ParameterizedTest
    @ValueSource(ints = {1_000, 10_000})
    void aReaderCostsNoMoreStepsThanAGroupHasMembers(int readers) {
        Slot slot = Slot.first(new LockName("catalog")).withMode(LockMode.READ);
        int admitted = 0;
        for (int i = 0; i < readers; i++) {
            queue.add(new Waiter(slot, LockOptions.DEFAULTS, 0, Duration.ofMinutes(1), () -> {}));
            admitted += admission.admitMore(counting, 0).size();
        }
        assertThat(admitted).isEqualTo(ReadLeases.MAX_READERS);

        for (Waiter first : List.copyOf(queue)) {
            admission.requestStarted(first);
            admission.granted(first);
            queue.remove(first);
            admission.remove(first);
            admitted += admission.admitMore(counting, 0).size();
        }

        assertThat(admitted).isEqualTo(readers);
        assertThat(visits).isLessThanOrEqualTo((long) readers * (ReadLeases.MAX_READERS + 1));
    }
}

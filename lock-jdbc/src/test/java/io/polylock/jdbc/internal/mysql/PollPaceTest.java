// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PollPaceTest {

    private final PollPace pace = new PollPace(Duration.ofMillis(50));

    @Test
    void pollsVaryAroundTheInterval() {
        assertThat(Stream.generate(pace::next).limit(100).distinct())
                .hasSizeGreaterThan(50)
                .allSatisfy(time -> assertThat(time.toMillis()).isBetween(40L, 60L));
    }

    @Test
    void pollsAreFasterOnlyWhileOtherClientsTakeTheLock() {
        List<Runnable> ends = List.of(
                () -> pace.acquired("a"),
                () -> pace.retainOnly(Set.of("b")),
                () -> IntStream.range(0, 15).forEach(poll -> pace.unchanged("a")));
        for (Runnable end : ends) {
            IntStream.range(0, 100).forEach(poll -> pace.takenByOther("a"));
            assertThat(pace.next().toMillis()).isBetween(8L, 12L);

            end.run();
            assertThat(pace.next().toMillis()).isBetween(40L, 60L);
        }
    }
}

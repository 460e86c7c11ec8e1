// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.OptionalLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("tools")
class ExclusionCheckTest {

    @Test
    void aSecondHolderAndARepeatedTokenFail() {
        ExclusionCheck check = new ExclusionCheck();
        check.enter(OptionalLong.of(1));

        assertThatThrownBy(() -> check.enter(OptionalLong.of(2))).hasMessageContaining("two threads");
        check.leave();
        assertThatThrownBy(() -> check.enter(OptionalLong.of(1))).hasMessageContaining("fencing token");
    }

    @Test
    void readersShareTheLockWithEachOtherAndNotWithAWriter() {
        ExclusionCheck check = new ExclusionCheck();
        check.enterRead();
        check.enterRead();
        check.leaveRead();
        assertThatThrownBy(() -> check.enter(OptionalLong.of(1))).hasMessageContaining("two threads");

        check.leaveRead();
        check.enter(OptionalLong.of(1));
        assertThatThrownBy(check::enterRead).hasMessageContaining("beside a writer");
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redissupport.internal.Slots;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RedissonKeysTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "orders/42",
                "a{b",
                "a{}b",
                "{}",
                "}x{",
                "{}{x}",
                "a}b",
                "{a}b",
                "x{a}b{c}",
                "ä{ö}",
                " ",
                "{{}}",
                "}{"
            })
    void aCompanionIsInTheSlotOfItsLockAndCanBeConvertedBack(String lock) {
        String companion = RedissonKeys.companion(lock);

        assertThat(Slots.of(companion)).isEqualTo(Slots.of(lock));
        assertThat(RedissonKeys.lockOf(companion)).contains(lock);
        assertThat(RedissonKeys.lockOf(lock)).isEmpty();
    }

    @Test
    void theSlotIsThatOfTheClusterSpecification() {
        assertThat(Slots.of("123456789")).isEqualTo(12739);
        assertThat(Slots.of("{user1000}.following")).isEqualTo(Slots.of("user1000"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders/42", "{a}b"})
    void theChannelOfMostLocksIsInTheirSlot(String lock) {
        assertThat(RedissonKeys.isChannelInOtherSlot(lock)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a{b", "{}", "}x{", "a}b"})
    void theChannelOfANameWithASingleBraceIsInAnotherSlot(String lock) {
        assertThat(RedissonKeys.isChannelInOtherSlot(lock)).isTrue();
    }

    /** Some services refuse scripts without a key, and the key decides which server runs the script. */
    @Test
    void everySlotHasAnUnusedKey() {
        for (int slot : new int[] {0, 1, 8_191, Slots.COUNT - 1}) {
            String key = RedissonKeys.unusedKey(slot);
            assertThat(Slots.of(key)).isEqualTo(slot);
            assertThat(key).isNotEqualTo(RedissonKeys.companion("a"));
        }
    }
}

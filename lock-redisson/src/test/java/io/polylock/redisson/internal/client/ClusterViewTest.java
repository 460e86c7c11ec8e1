// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterViewTest {

    private final ClusterView own =
            view(node("a", "myself,master", "0-9"), node("b", "master", "10-19"), node("c", "master,fail?", "20-29"));

    @Test
    void aMasterNeedsMostOfTheMastersThatItKnows() {
        assertThat(own.isBackedBy(List.of(own))).isFalse();
        assertThat(own.isBackedBy(List.of(own, own))).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "master            | 0-9 | myself,master | 10-19   | true",
                "master,nofailover | 0   | myself,master | 10-19   | true",
                "master            | ''  | myself,master | 10-19   | false",
                "master,fail?      | 0-9 | myself,master | 10-19   | false",
                "master,fail       | 0-9 | myself,master | 10-19   | false",
                "slave             | ''  | myself,master | 10-19   | false",
                "master            | 0-9 | myself,slave  | ''      | false",
                "master            | 0-9 | myself,master | [5-<-a] | false"
            })
    void onlyAMasterWithSlotsVotesAndOnlyForAWorkingOne(
            String flags, String slots, String voterFlags, String voterSlots, boolean backs) {
        ClusterView voter = view(node("a", flags, slots), node("b", voterFlags, voterSlots));

        assertThat(own.isBackedBy(List.of(own, voter))).isEqualTo(backs);
    }

    private static ClusterView view(String... lines) {
        return new ClusterView(String.join("\n", lines));
    }

    private static String node(String name, String flags, String slots) {
        return (name + " 127.0.0.1:1@2 " + flags + " - 0 0 1 connected " + slots).strip();
    }
}

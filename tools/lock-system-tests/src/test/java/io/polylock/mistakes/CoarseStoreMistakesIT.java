// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.LocalServer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The kit must reject each common mistake on etcd and memcached, although it allows for their lag. */
@Tag("search")
class CoarseStoreMistakesIT {

    private static final List<Design> MISTAKES = Design.mistakesForAUrl(Design.Store.ETCD, Design.Store.MEMCACHED);

    @AutoClose
    private static LocalServer etcd;

    @AutoClose
    private static LocalServer memcached;

    /** Its name does not end with IT, so that nothing else runs it. */
    static class WithoutLag extends PlainTck {
        @Override
        protected Duration expiryLag() {
            return Duration.ZERO;
        }
    }

    @BeforeAll
    static void start() {
        etcd = CoarseStores.etcd();
        memcached = CoarseStores.memcached();
    }

    @Test
    void eachMistakeFailsItsRuleInEveryRun() throws Exception {
        assertThat(Trial.of(
                        Trial.repeated(3, MISTAKES), MISTAKES.size(), design -> KitRun.of(urlOf(design), design.rule)))
                .filteredOn(trial -> !trial.namesTheMistake())
                .isEmpty();
    }

    @Test
    void theFirstFailureOfTheWholeKitNamesTheMistake() throws Exception {
        assertThat(Trial.of(MISTAKES, MISTAKES.size(), design -> KitRun.of(urlOf(design), KitRun.ALL_RULES)))
                .filteredOn(trial -> !trial.namesTheMistake())
                .isEmpty();
    }

    @Test
    void withoutAStatedLagEachFailureNamesTheSetting() {
        for (Design design : Design.correct(Design.Store.ETCD, Design.Store.MEMCACHED)) {
            for (String rules : List.of(KitRun.ALL_RULES, "REL-3")) {
                assertThat(KitRun.of(WithoutLag.class, urlOf(design), rules)
                                .failure()
                                .orElseThrow())
                        .contains("expiryLag()", "--expiry-lag")
                        .doesNotContain("ended early");
            }
        }
    }

    @Test
    void aLockThatEndsLateIsNotTakenForTheEffectOfARead() {
        assertThat(KitRun.of(WithoutLag.class, urlOf(Design.MEMCACHED_CAS), "WAY-17")
                        .passed())
                .containsExactly("WAY-17");
    }

    private static String urlOf(Design design) {
        return design.urlAt(design.store == Design.Store.ETCD ? etcd.port() : memcached.port());
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.LockBackend;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Each rule has the tag of what it uses when it runs, and no tag of another kind of rule. */
@Tag("gate")
class RuleTagsTest {

    private static final String BACKEND = "backend-rule";
    private static final String MANAGER = "manager-rule";
    private static final String PROCESS = "process-rule";

    private static final Map<String, Set<String>> DECLARED = new ConcurrentHashMap<>();
    private static final Map<String, String> USED = new ConcurrentHashMap<>();

    /** Records the tags of each rule, and whether the rule opened a manager or asked for the URL that processes need. */
    static class Recording extends MemoryTckTest {

        private volatile String used = BACKEND;

        @Override
        LockManager createManager(LockBackend backend, ManagerOptions options) {
            used = MANAGER;
            return super.createManager(backend, options);
        }

        @Override
        protected Optional<String> url() {
            used = PROCESS;
            return super.url();
        }

        @AfterEach
        void record(TestInfo test) {
            String rule = KitTests.rule(test.getTestMethod().orElseThrow());
            DECLARED.put(rule, test.getTags());
            USED.put(rule, used);
        }
    }

    @Test
    void everyRuleHasTheTagOfWhatItUses() {
        LauncherFactory.create()
                .execute(LauncherDiscoveryRequestBuilder.request()
                        .selectors(DiscoverySelectors.selectClass(Recording.class))
                        .build());

        assertThat(USED).containsOnlyKeys(KitTests.all().map(KitTests::rule).toList());
        assertThat(new TreeMap<>(DECLARED))
                .allSatisfy((rule, tags) -> assertThat(tags)
                        .as("the tags of " + rule)
                        .filteredOn(Set.of(BACKEND, MANAGER, PROCESS)::contains)
                        .containsExactly(USED.get(rule)));
    }
}

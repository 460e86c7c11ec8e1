// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.memory.VirtualClock;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a new master leads to a pause, and whom the sentinels confirm. */
class MastersTest {

    private static final Duration LONG = Duration.ofHours(1);

    private final VirtualClock clock = new VirtualClock();
    private final Masters masters = new Masters(new BackendThreads("test", clock));
    private final MasterAddress address =
            new MasterAddress(masters, Arbiter.NONE, () -> "Redis", Optional.of(Duration.ofSeconds(1)));

    @Test
    void aFirstMasterNeedsNoPauseHoweverYoung() {
        assertThat(see("a", "", Duration.ZERO).remainingPause()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"600, 59, 3", "600, 61, 0", "30, 20, 3", "30, 3600, 3"})
    void anotherServerNeedsAPauseIfItIsYoungOrHasJustReplacedTheLast(long silence, long uptime, long pause) {
        see("a", "", LONG);
        clock.advance(Duration.ofSeconds(silence));
        assertThat(see("b", "", Duration.ofSeconds(uptime)).remainingPause()).hasSeconds(pause);
    }

    @Test
    void aPromotedReplicaNeedsAPauseOnlyAfterALeaseThatNoReplicaHad() {
        see("a", "", LONG);
        Master promoted = see("b", "a", LONG);
        assertThat(promoted.remainingPause()).isZero();
        promoted.replicas().leaseCounted();
        assertThat(see("c", "b", LONG).remainingPause()).hasSeconds(3);
    }

    /** Since Redis 7 it names its former id, as a promoted replica does. */
    @Test
    void aMasterThatRestartsFromASnapshotNeedsAPause() {
        see("a", "", LONG);
        clock.advance(Duration.ofSeconds(5));
        assertThat(see("b", "a", Duration.ofSeconds(2)).remainingPause()).hasSeconds(3);
    }

    @Test
    void aMasterThatWasSeenBeforeNeedsNoFurtherPause() {
        see("a", "", LONG);
        see("b", "", LONG);
        clock.advance(Duration.ofSeconds(3));
        assertThat(List.of(see("a", "", LONG), see("b", "", LONG)))
                .map(Master::remainingPause)
                .containsOnly(Duration.ZERO);
    }

    @Test
    void theNumberOfReplicasDoesNotFallByItselfAndDoesNotRiseSoonAfterAMiss() {
        Replicas replicas = see("a", "", LONG).replicas();
        replicas.see(2);
        replicas.see(1);
        assertThat(replicas.required()).isEqualTo(2);
        replicas.lowerTo(0);
        replicas.see(1);
        assertThat(replicas.toAwait()).isZero();
        clock.advance(Duration.ofSeconds(10));
        replicas.see(1);
        assertThat(replicas.toAwait()).isOne();
    }

    /** Each view is the process that a sentinel knows, its epoch, its flags and whether it reaches a quorum. There are three sentinels. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a 1 master true; a 1 master true                                       | 3 | true
            a 1 master true                                                        | 3 | false
            a 1 master true; a 1 master,s_down true                                | 3 | false
            a 1 master true; a 1 master true; a 1 master,failover_in_progress true | 3 | false
            a 1 master true; a 1 master true; b 2 master true                      | 3 | false
            a 1 master true; a 1 master true; b 0 master,o_down true               | 3 | true
            b 1 master true; b 1 master true                                       | 3 | false
            a 1 master true                                                        | 1 | true
            a 1 master false                                                       | 1 | false
            """)
    void mostSentinelsMustReachTheMasterAndNoneMayReplaceIt(String answers, int asked, String confirmed) {
        List<SentinelView> views = Stream.of(answers.split("; ", -1))
                .map(answer -> answer.split(" ", -1))
                .map(words -> new SentinelView(
                        Map.of(
                                "runid",
                                words[0],
                                "config-epoch",
                                words[1],
                                "flags",
                                words[2],
                                "num-other-sentinels",
                                "2"),
                        Boolean.parseBoolean(words[3])))
                .toList();
        assertThat(SentinelView.confirm(see("a", "", LONG), views, asked, _ -> ""))
                .isEqualTo(Boolean.parseBoolean(confirmed));
    }

    @ParameterizedTest
    @CsvSource({"online, 0, 0, 1, 0", "online, 7, 2, 1, 1", "online, 7, 3, 0, 0", "wait_bgsave, 0, 0, 0, 0"})
    void aReplicaIsAwaitedIfItIsOnlineAndANewOneOnlyUntilItHasMissedAWait(
            String state, int offset, int lag, int atFirst, int later) {
        ServerFacts facts = new ServerFacts("slave0:state=" + state + ",offset=" + offset + ",lag=" + lag + "\r\n");
        Replicas replicas = new Replicas(clock);
        replicas.see(facts);
        assertThat(replicas.toAwait()).isEqualTo(atFirst);
        replicas.lowerTo(0);
        clock.advance(Duration.ofSeconds(10));
        replicas.see(facts);
        assertThat(replicas.toAwait()).isEqualTo(later);
    }

    @Test
    void aSentinelThatDoesNotKnowTheProcessYetBacksTheServerAtTheAddressThatItNames() {
        Master former = see("a", "", LONG);
        Master promoted = see("b", "a", LONG);
        List<SentinelView> views = List.of(new SentinelView(Map.of("runid", "", "ip", "second", "port", "1"), true));
        Function<Host, String> info =
                server -> server.name().equals("second") ? "# Replication\r\nmaster_replid:b\r\n" : "";

        assertThat(SentinelView.confirm(promoted, views, 1, info)).isTrue();
        assertThat(SentinelView.confirm(former, views, 1, info)).isFalse();
    }

    @Test
    void aBacklogWithoutAReplicaNeedsConfirmationsOnlyForAMinute() {
        Master master = address.see(new ServerFacts("# Replication\r\nmaster_replid:a\r\nrepl_backlog_active:1\r\n"));
        assertThat(master.mayBeReplaced()).isTrue();
        clock.advance(Duration.ofMinutes(1));
        assertThat(master.mayBeReplaced()).isFalse();
        master.replicas().see(1);
        assertThat(master.mayBeReplaced()).isTrue();
    }

    @Test
    void aServerThatHadAReplicaNeedsConfirmationsForAMinuteAfterItsRestart() {
        see("a", "", LONG);
        assertThat(see("b", "", Duration.ZERO).mayBeReplaced()).isFalse();
        address.see(new ServerFacts("# Replication\r\nmaster_replid:b\r\nrepl_backlog_active:1\r\n"));

        Master restarted = see("c", "", Duration.ZERO);

        assertThat(restarted.mayBeReplaced()).isTrue();
        clock.advance(Duration.ofMinutes(1));
        assertThat(restarted.mayBeReplaced()).isFalse();
    }

    @Test
    void onlyAnObjectionStopsAMasterWhoseReplicasAreNotCounted() {
        Master hidden = address.see(new ServerFacts(""));
        SentinelView alone = new SentinelView(Map.of("num-other-sentinels", "2"), false);
        SentinelView replacing = new SentinelView(Map.of("flags", "master,failover_in_progress"), true);

        assertThat(SentinelView.confirm(hidden, List.of(), 3, _ -> "")).isTrue();
        assertThat(SentinelView.confirm(hidden, List.of(alone), 3, _ -> "")).isTrue();
        assertThat(SentinelView.confirm(hidden, List.of(alone, replacing), 3, _ -> ""))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "16, 5, EVICTS_LOCKS",
        "2221, 161, EVICTS_LOCKS",
        "100000, 4000, EVICTS_LOCKS",
        "502, 500, SPARES_LOCKS",
        "9000, 1000, SPARES_LOCKS"
    })
    void theKeysOfLocksDoNotPassForACacheWithTtls(int keys, int expiring, Eviction expected) {
        String full =
                "# Memory\r\nused_memory:99\r\nmaxmemory:100\r\nmaxmemory_policy:volatile-lru\r\nevicted_keys:1\r\n";
        assertThat(Eviction.of(new ServerFacts(full + "db0:keys=" + keys + ",expires=" + expiring)))
                .isEqualTo(expected);
    }

    @Test
    void theLeaderOfAFailoverBacksThePromotedReplicaWhileItStillDescribesTheFormerMaster() {
        Master former = see("a", "", LONG);
        Master promoted = see("b", "a", LONG);
        SentinelView leader = new SentinelView(
                Map.of(
                        "runid",
                        "a",
                        "config-epoch",
                        "2",
                        "flags",
                        "master,failover_in_progress",
                        "failover-state",
                        "reconf_slaves",
                        "num-other-sentinels",
                        "2"),
                true);
        SentinelView informed =
                new SentinelView(Map.of("runid", "b", "config-epoch", "2", "num-other-sentinels", "2"), true);
        SentinelView uninformed =
                new SentinelView(Map.of("runid", "a", "config-epoch", "1", "num-other-sentinels", "2"), true);

        assertThat(SentinelView.confirm(promoted, List.of(leader, informed), 3, _ -> ""))
                .isTrue();
        assertThat(SentinelView.confirm(former, List.of(leader, uninformed, uninformed), 3, _ -> ""))
                .isFalse();
    }

    private Master see(String id, String formerId, Duration uptime) {
        return address.see(new ServerFacts("# Server\r\nrun_id:" + id + "\r\nuptime_in_seconds:" + uptime.toSeconds()
                + "\r\nmaster_replid:" + id + "\r\nmaster_replid2:" + formerId + "\r\n"));
    }
}

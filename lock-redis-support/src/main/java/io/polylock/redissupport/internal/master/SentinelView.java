// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.spi.BackendUrl.Host;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * What one sentinel says about the master.
 *
 * @param fields its answer to {@code SENTINEL MASTER}
 * @param reachesQuorum false if it has answered {@code SENTINEL CKQUORUM} with NOQUORUM
 */
public record SentinelView(Map<String, String> fields, boolean reachesQuorum) {

    /**
     * Returns whether most of the sentinels that were asked reach the master, and none is replacing it or knows a successor. If they are
     * no majority of all sentinels, one of them must reach such a majority.
     *
     * @param info returns the answer to {@code INFO replication} at an address. A sentinel learns the process of its master up to 10 s late
     */
    public static boolean confirm(Master master, List<SentinelView> views, int asked, Function<Host, String> info) {
        Map<Host, Boolean> leadsToMaster = new HashMap<>();
        Predicate<Host> isOfMaster =
                address -> leadsToMaster.computeIfAbsent(address, _ -> hasId(master, () -> info.apply(address)));
        List<SentinelView> backers =
                views.stream().filter(view -> view.reaches(master, isOfMaster)).toList();
        if (backers.isEmpty()) {
            return views.isEmpty() && !master.replicas().areCounted();
        }
        long epoch = backers.stream()
                .mapToLong(view -> view.number("config-epoch"))
                .max()
                .orElse(0);
        long all = views.stream()
                .mapToLong(view -> view.number("num-other-sentinels") + 1)
                .max()
                .orElse(asked);
        boolean hasMajority = backers.size() > Math.min(asked, all) / 2
                && (backers.size() > all / 2 || backers.stream().anyMatch(SentinelView::reachesQuorum));
        return (hasMajority || !master.replicas().areCounted())
                && views.stream().noneMatch(view -> view.objectsIn(epoch));
    }

    private static boolean hasId(Master master, Supplier<String> info) {
        try {
            return new ServerFacts(info.get()).id().equals(master.id());
        } catch (RuntimeException noAnswer) {
            return false;
        }
    }

    private boolean reaches(Master master, Predicate<Host> isOfMaster) {
        String process = fields.getOrDefault("runid", "");
        if (hasPromoted()) {
            return !process.isEmpty() && !process.equals(master.process());
        }
        return !has("s_down")
                && !has("disconnected")
                && (master.isAnonymous()
                        || process.equals(master.process())
                        || isOfMaster.test(
                                new Host(fields.getOrDefault("ip", ""), OptionalInt.of((int) number("port")))));
    }

    /** The leader of a failover has the new epoch, but describes the former master until all replicas have copied the new one. */
    private boolean hasPromoted() {
        return fields.getOrDefault("failover-state", "").matches("reconf_slaves|update_config");
    }

    /** A sentinel with an older configuration was cut off, and has no say. */
    private boolean objectsIn(long epoch) {
        long own = number("config-epoch");
        return own > epoch || (own == epoch && !hasPromoted() && (has("o_down") || has("failover_in_progress")));
    }

    private boolean has(String flag) {
        return fields.getOrDefault("flags", "").contains(flag);
    }

    private long number(String name) {
        String digits = fields.getOrDefault(name, "");
        return digits.matches("[0-9]{1,18}") ? Long.parseLong(digits) : 0;
    }
}

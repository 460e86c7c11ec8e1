// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.node;

import io.polylock.internal.DurationText;
import io.polylock.spi.Memory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Warns if another client uses a node with other nodes, another {@code maxTtl} or another {@code maxSkew}. Each check replaces a text on
 * the node, and compares the former one. Only a client that acquires locks takes part. Thread-safe.
 *
 * <p>Nodes are compared by their incarnations, because clients may use different addresses for one store. Only those count that are past
 * the quarantine. A text expires earlier, so it cannot name the former incarnation of such a node.
 */
public final class SettingsComparison {

    private static final Pattern STORED_DURATION =
            Pattern.compile("PT(?=\\d)(\\d{1,6}H)?(\\d\\d?M)?(\\d\\d?(\\.\\d{1,9})?S)?\\b");
    private static final String SEPARATOR = "; ";
    private static final int ID_LENGTH = 8;

    private final QuorumRules rules;
    private final QuorumEvents events;
    private final String own;

    private final Map<QuorumNode, String> ids = new ConcurrentHashMap<>();
    private final AtomicBoolean takesPart = new AtomicBoolean();

    public SettingsComparison(QuorumRules rules, QuorumEvents events) {
        this.rules = rules;
        this.events = events;
        // Clients of all versions compare this text in the store, so its form must not change.
        this.own = rules.nodes() + " nodes, maxTtl " + rules.maxTtl() + " and maxSkew " + rules.maxSkew();
    }

    /** Returns true at the first call. */
    public boolean takePart() {
        return !takesPart.get() && takesPart.compareAndSet(false, true);
    }

    void forget(QuorumNode node) {
        ids.remove(node);
    }

    CompletionStage<Void> compare(QuorumNode node, Memory memory, Duration answerWithin) {
        if (rules.quarantineLeft(memory.age()).isEmpty()) {
            String incarnation = memory.incarnation();
            ids.put(node, incarnation.substring(0, Math.min(ID_LENGTH, incarnation.length())));
        }
        if (!takesPart.get()) {
            return CompletableFuture.allOf();
        }
        String text = own + ids.values().stream().map(id -> SEPARATOR + id).collect(Collectors.joining());
        return node.requests()
                .exchangeSettings(text, rules.checkInterval().multipliedBy(2), answerWithin)
                .thenAccept(former -> former.flatMap(this::difference)
                        .ifPresent(difference -> events.clientsDisagree(node.name(), difference)));
    }

    private static String forMessage(String stored) {
        return STORED_DURATION.matcher(stored).replaceAll(time -> DurationText.exact(Duration.parse(time.group())));
    }

    private Optional<String> difference(String text) {
        List<String> other = List.of(text.split(SEPARATOR, -1));
        if (!other.getFirst().equals(own)) {
            return Optional.of(
                    "this client has " + forMessage(own) + ", and the other has " + forMessage(other.getFirst()));
        }
        List<String> known = List.copyOf(ids.values());
        return known.size() < rules.nodes() || known.containsAll(other.subList(1, other.size()))
                ? Optional.empty()
                : Optional.of("the other client has a node that this client does not have");
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.LockBackendException;
import io.polylock.internal.DurationText;
import io.polylock.redlock.NodeStatus.State;
import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.redlock.internal.round.Quorum;
import io.polylock.spi.Memory;
import io.polylock.spi.QuorumMember;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** The operations for operators: the status of the nodes, and the initialisation of a new quorum. Thread-safe. */
record QuorumAdministration(Quorum quorum) {

    private record Reading(Memory memory, long sentMicros, long roundTripMicros) {}

    List<NodeStatus> status(Duration answerWithin) {
        List<CompletableFuture<NodeStatus>> pending = sendToAll(answerWithin, this::read);
        List<NodeStatus> status = new ArrayList<>();
        for (QuorumNode node : quorum.nodes()) {
            try {
                status.add(quorum.await(pending.get(node.number()), answerWithin));
            } catch (LockBackendException e) {
                Optional<String> why = Optional.of(String.valueOf(e.getMessage()));
                status.add(new NodeStatus(node.name(), State.DOWN, Optional.empty(), Optional.empty(), why));
            }
        }
        return status;
    }

    /** Uses the fastest of three answers, because a connection or a check of the node's settings would falsify the offset of the clock. */
    private NodeStatus read(QuorumNode node, Duration within) {
        Reading fastest = Stream.generate(() -> readOnce(node, within.dividedBy(2)))
                .limit(3)
                .min(Comparator.comparingLong(Reading::roundTripMicros))
                .orElseThrow();
        Memory memory = fastest.memory();
        long localMicros = fastest.sentMicros() + fastest.roundTripMicros() / 2;
        Optional<Duration> offset = Optional.of(Duration.of(memory.clockMicros() - localMicros, ChronoUnit.MICROS));
        Optional<Duration> left = quorum.rules().quarantineLeft(memory.age());
        Optional<String> why = left.map(_ -> "it is new or has lost its data, so it may have forgotten locks");
        return new NodeStatus(node.name(), left.isPresent() ? State.QUARANTINED : State.UP, left, offset, why);
    }

    private Reading readOnce(QuorumNode node, Duration within) {
        long sent = quorum.clock().epochMicros();
        Memory memory = node.feature(QuorumMember.class).memory(within);
        return new Reading(memory, sent, quorum.clock().epochMicros() - sent);
    }

    void initialise(Duration answerWithin) {
        List<Memory> memories = requestFromAll(answerWithin, QuorumMember::memory);
        long old = memories.stream()
                .filter(memory -> quorum.rules().quarantineLeft(memory.age()).isEmpty())
                .count();
        if (old == memories.size()) {
            return;
        }
        if (old > 0) {
            throw new IllegalStateException("this quorum is not new, because " + old + " of " + memories.size()
                    + " nodes have old data. The others have lost theirs, and count again when their data is "
                    + DurationText.exact(quorum.rules().quarantine()) + " old");
        }
        List<Memory> _ = requestFromAll(answerWithin, QuorumMember::vouch);
    }

    private List<Memory> requestFromAll(Duration answerWithin, BiFunction<QuorumMember, Duration, Memory> request) {
        return sendToAll(answerWithin, (node, left) -> request.apply(node.feature(QuorumMember.class), left)).stream()
                .map(answer -> quorum.await(answer, answerWithin))
                .toList();
    }

    private <T> List<CompletableFuture<T>> sendToAll(
            Duration answerWithin, BiFunction<QuorumNode, Duration, T> request) {
        quorum.requireOpen();
        List<CompletableFuture<T>> pending = new ArrayList<>();
        for (QuorumNode node : quorum.nodes()) {
            if (node.backend().feature(QuorumMember.class).isEmpty()) {
                throw new IllegalStateException(node.name() + " does not report the age of its data");
            }
            pending.add(node.inspections().start(answerWithin, left -> request.apply(node, left)));
        }
        return pending;
    }
}

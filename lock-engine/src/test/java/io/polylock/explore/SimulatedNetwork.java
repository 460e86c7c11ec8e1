// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The connection of one manager to the store. A request and its answer are separate steps, so that other threads can continue in
 * between. A request can be refused, or it can be delayed: the manager then gets no answer within the timeout, and the request
 * arrives later or never.
 */
final class SimulatedNetwork implements LockBackend {

    private static final int DELAYED = 1;
    private static final int REFUSED = 2;

    private static final List<Choice> ACQUIRE = requestChoices("acquire");
    private static final List<Choice> RENEW = requestChoices("renew");
    private static final List<Choice> RELEASE = requestChoices("release");
    private static final List<Choice> ANSWER = List.of(Choice.normal("receives the answer"));
    private static final List<Choice> NO_ANSWER = List.of(Choice.normal("receives no answer in time"));
    private static final List<Choice> SIGNAL = List.of(Choice.normal("arrives"), Choice.fault("is lost"));

    private final Schedule schedule;
    private final RequestChecker requestChecker;
    private final MemoryLockBackend store;
    private final long managerState;
    private final Features features;
    private boolean closed;

    SimulatedNetwork(Schedule schedule, RequestChecker requestChecker, MemoryLockBackend store, long managerState) {
        this.schedule = schedule;
        this.requestChecker = requestChecker;
        this.store = store;
        this.managerState = managerState;
        this.features = new Features();
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return sendAlone("acquire", request, () -> requestChecker.checkGrant(request, store.tryAcquire(request)));
    }

    @Override
    public Ownership renew(LockRequest request) {
        return sendAlone("renew", request, () -> store.renew(request));
    }

    @Override
    public Ownership release(LockRequest request) {
        return sendAlone("release", request, () -> store.release(request));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return type.isInstance(features) ? Optional.of(type.cast(features)) : Optional.empty();
    }

    @Override
    public void close() {
        closed = true;
    }

    boolean closed() {
        return closed;
    }

    private <T> T sendAlone(String operation, LockRequest request, Supplier<T> onStore) {
        return requestChecker.sendAlone(operation, request, () -> send(operation, request.answerWithin(), onStore));
    }

    private <T> T send(String operation, Duration answerWithin, Supplier<T> onStore) {
        if (closed) {
            throw new IllegalStateException("the backend is closed");
        }
        if (!schedule.running()) {
            return onStore.get();
        }
        try {
            return new RoundTrip<>(operation, answerWithin.toNanos(), onStore).send();
        } finally {
            schedule.access(managerState);
        }
    }

    private static List<Choice> choicesOf(String operation) {
        return switch (operation) {
            case "acquire" -> ACQUIRE;
            case "renew" -> RENEW;
            case "release" -> RELEASE;
            default -> requestChoices(operation);
        };
    }

    private static List<Choice> requestChoices(String operation) {
        return List.of(
                Choice.normal("the store executes " + operation),
                Choice.fault("the network delays " + operation),
                Choice.fault("the network refuses " + operation));
    }

    /** One request and its answer. */
    private final class RoundTrip<T> {

        private final String operation;
        private final long answerWithinNanos;
        private final Supplier<T> onStore;
        private final ModelThread client = schedule.current();
        private boolean timeUp;
        private boolean answered;

        RoundTrip(String operation, long answerWithinNanos, Supplier<T> onStore) {
            this.operation = operation;
            this.answerWithinNanos = answerWithinNanos;
            this.onStore = onStore;
        }

        T send() {
            Schedule.TimedEvent deadline = schedule.after(answerWithinNanos, () -> {
                if (!answered) {
                    timeUp = true;
                    client.readyFor(NO_ANSWER);
                }
            });
            try {
                int chosen = schedule.switchPoint(Schedule.SwitchPoint.WAITING, choicesOf(operation));
                if (timeUp) {
                    executeLate(answerWithinNanos);
                    throw noAnswer();
                }
                if (chosen == DELAYED) {
                    executeLate(2 * answerWithinNanos);
                    schedule.block(NO_ANSWER);
                    throw noAnswer();
                }
                if (chosen == REFUSED) {
                    throw new LockBackendException(Outcome.NOT_APPLIED, "no connection");
                }
                return execute();
            } finally {
                schedule.cancel(deadline);
            }
        }

        private T execute() {
            schedule.access(AccessSet.STORE);
            Supplier<T> answer;
            try {
                T result = onStore.get();
                answer = () -> result;
            } catch (LockBackendException e) {
                answer = () -> {
                    throw e;
                };
            }
            schedule.switchPoint(Schedule.SwitchPoint.WAITING, ANSWER);
            if (timeUp) {
                throw noAnswer();
            }
            answered = true;
            if (schedule.delayAllowed()) {
                // the answer came in time, but the thread can be delayed before it uses the answer
                schedule.switchPoint(Schedule.SwitchPoint.COMPUTING);
            }
            return answer.get();
        }

        /** Lets the request arrive at the store at any time within the given period, or never. */
        @SuppressWarnings("ReturnValueIgnored") // the client has stopped waiting for the answer
        private void executeLate(long longestNanos) {
            String name = client.name + " late " + operation + "#" + client.nextChild();
            ModelThread lateRequest = schedule.startOptional(name, () -> {
                schedule.access(AccessSet.STORE);
                try {
                    onStore.get();
                } catch (LockBackendException ignored) {
                    // the client has stopped waiting for the answer
                }
            });
            schedule.after(longestNanos, () -> schedule.drop(lateRequest));
        }

        private LockBackendException noAnswer() {
            return new LockBackendException(Outcome.UNKNOWN, "no answer to " + operation);
        }
    }

    /** A subscription that delivers each release signal in a step of its own, or loses it. */
    private final class SimulatedSubscription implements SignalListener, Subscription {

        private final SignalListener listener;
        private Optional<Subscription> subscription = Optional.empty();
        private boolean closed;
        private int signals;

        SimulatedSubscription(SignalListener listener) {
            this.listener = listener;
        }

        Subscription open(ReleaseSignals releaseSignals, LockName name, Duration answerWithin) {
            if (!closed) {
                subscription = Optional.of(releaseSignals.watch(name, this, answerWithin));
            }
            return this;
        }

        @Override
        public void released() {
            schedule.start("signal#" + managerState + "." + ++signals, () -> {
                if (schedule.switchPoint(Schedule.SwitchPoint.WAITING, SIGNAL) == 0) {
                    schedule.access(managerState);
                    listener.released();
                }
            });
        }

        @Override
        public void gap() {
            listener.gap();
        }

        @Override
        public void close() {
            schedule.access(AccessSet.STORE);
            closed = true;
            subscription.ifPresent(Subscription::close);
        }
    }

    private final class Features implements Fencing, Handover, Inspection, ReleaseSignals {

        private final Handover handover = store.feature(Handover.class).orElseThrow();
        private final Inspection inspection = store.feature(Inspection.class).orElseThrow();
        private final ReleaseSignals releaseSignals =
                store.feature(ReleaseSignals.class).orElseThrow();

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return send(
                    "hand-over",
                    heir.answerWithin(),
                    () -> requestChecker.checkGrant(heir, handover.handOver(giver, heir)));
        }

        @Override
        public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
            SimulatedSubscription subscription = new SimulatedSubscription(listener);
            try {
                return send("subscribe", answerWithin, () -> subscription.open(releaseSignals, name, answerWithin));
            } catch (LockBackendException e) {
                subscription.close();
                throw e;
            }
        }

        @Override
        public Optional<Holder> inspect(LockName name, Duration answerWithin) {
            return send("inspect", answerWithin, () -> inspection.inspect(name, answerWithin));
        }

        @Override
        public Page list(Optional<String> after, int limit, Duration answerWithin) {
            return inspection.list(after, limit, answerWithin);
        }

        @Override
        public Optional<Holder> revoke(LockName name, Duration answerWithin) {
            return send("revoke", answerWithin, () -> inspection.revoke(name, answerWithin));
        }
    }
}

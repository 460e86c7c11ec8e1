// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.engine.internal.RecordingSignalListener;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.support.SignalListeners.Remaining;
import io.polylock.spi.support.SignalListeners.SignalMark;
import io.polylock.spi.support.SignalListeners.Subscriber;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SignalListenersTest {

    private static final String LOCK = "orders/42";

    private final SignalListeners subscriptions = new SignalListeners();
    private final List<String> signals = new ArrayList<>();

    private SignalListener listener(String name) {
        return new RecordingSignalListener(name, signals);
    }

    @Test
    void deliversToTheSubscribersOfTheLockOnly() {
        subscriptions.subscribe(LOCK, listener("a"));
        subscriptions.subscribe(LOCK, listener("b"));
        subscriptions.subscribe("other", listener("c"));

        assertThat(subscriptions.released(LOCK)).isTrue();
        subscriptions.gap("other"::equals);

        assertThat(signals).containsExactly("a released", "b released", "c gap");
        assertThat(subscriptions.released("unknown")).isFalse();
    }

    @Test
    void aSignalThatNoRequestFollowedIsPendingWhenTheLastSubscriberLeaves() {
        Subscriber first = subscriptions.subscribe(LOCK, listener("a"));
        Subscriber last = subscriptions.subscribe(LOCK, listener("b"));
        subscriptions.released(LOCK);

        assertThat(subscriptions.remove(first)).isEqualTo(Remaining.OTHERS);
        assertThat(subscriptions.remove(last)).isEqualTo(Remaining.PENDING_SIGNAL);
        assertThat(subscriptions.remove(last)).isEqualTo(Remaining.OTHERS);
        assertThat(subscriptions.locks()).isEmpty();
    }

    @Test
    void aRequestAnswersTheSignalsBeforeIt() {
        Subscriber subscriber = subscriptions.subscribe(LOCK, listener("a"));
        subscriptions.released(LOCK);
        subscriptions.answered(LOCK, subscriptions.mark(LOCK).orElseThrow());

        assertThat(subscriptions.mark(LOCK).orElseThrow().pending()).isFalse();
        assertThat(subscriptions.remove(subscriber)).isEqualTo(Remaining.NONE);
    }

    @Test
    void anAnswerToAnEarlierSubscriptionAnswersNoSignalOfALaterOne() {
        Subscriber earlier = subscriptions.subscribe(LOCK, listener("a"));
        subscriptions.released(LOCK);
        SignalMark before = subscriptions.mark(LOCK).orElseThrow();
        assertThat(subscriptions.remove(earlier)).isEqualTo(Remaining.PENDING_SIGNAL);
        Subscriber later = subscriptions.subscribe(LOCK, listener("b"));
        subscriptions.answered(LOCK, before);
        subscriptions.released(LOCK);

        assertThat(subscriptions.mark(LOCK).orElseThrow().pending()).isTrue();
        assertThat(subscriptions.remove(later)).isEqualTo(Remaining.PENDING_SIGNAL);
    }

    @Test
    void anEndedSubscriptionGetsNothing() {
        Subscriber subscriber = subscriptions.subscribe(LOCK, listener("a"));
        subscriptions.remove(subscriber);

        subscriber.deliver(SignalListener::released);

        assertThat(signals).isEmpty();
    }
}

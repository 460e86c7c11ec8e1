// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.reactive;

import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.FluxSink;
import reactor.util.context.Context;

/** Passes the signals of a source to a sink. A cancellation runs an action instead of reaching the source, which runs to its end. */
record Relay(FluxSink<Object> sink, Runnable onCancel) implements CoreSubscriber<Object> {

    @Override
    public Context currentContext() {
        return Context.of(sink.contextView());
    }

    @Override
    public void onSubscribe(Subscription source) {
        sink.onCancel(() -> {
                    onCancel.run();
                    source.request(Long.MAX_VALUE);
                })
                .onRequest(source::request);
    }

    @Override
    public void onNext(Object element) {
        sink.next(element);
    }

    @Override
    public void onError(Throwable failure) {
        if (!sink.isCancelled()) {
            sink.error(failure);
        }
    }

    @Override
    public void onComplete() {
        sink.complete();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.support.Retention;
import java.time.Duration;

/** The retention of both Redis backends. Its default is shorter than that of other stores, because each token takes memory. */
public final class RedisRetention {

    public static final Retention DEFAULT = new Retention(Duration.ofMinutes(1));

    private RedisRetention() {}

    /** Returns the retention in the options of a URL, or the default. */
    public static Retention in(BackendUrl url) {
        return url.options().containsKey(Retention.OPTION) ? Retention.of(url.options()) : DEFAULT;
    }
}

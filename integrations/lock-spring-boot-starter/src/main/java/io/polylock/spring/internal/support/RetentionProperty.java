// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.support;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.Optional;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * The property {@code polylock.retention}.
 *
 * @param given empty if the property is not set. Each store then keeps its own default, which is shorter on Redis
 */
public record RetentionProperty(Optional<Duration> given) {

    public static RetentionProperty in(Environment environment) {
        return new RetentionProperty(Binder.get(environment)
                .bind("polylock.retention", Duration.class)
                .map(Optional::of)
                .orElse(Optional.empty()));
    }

    /** Adds the retention to a URL as an option. */
    public String addTo(String url) {
        return given.map(retention -> add(retention, url)).orElse(url);
    }

    /** One hour is accepted with every single URL, also with one that has the option itself, or whose backend has none. */
    private static String add(Duration retention, String url) {
        BackendUrl parsed = BackendUrl.parse(url);
        boolean isOneHour = retention.equals(Retention.DEFAULT.duration());
        if (parsed.scheme().startsWith("redlock") && parsed.hosts().isEmpty()) {
            throw new IllegalArgumentException(
                    "polylock.retention has no effect with a list of URLs: set the option in the URL of each node");
        }
        boolean onRedis = parsed.scheme().matches("(rediss?|redissons?|valkeys?|redlocks?)(\\+.*)?");
        if (isOneHour && (!onRedis || parsed.options().containsKey(Retention.OPTION))) {
            return url;
        }
        String option = parsed.scheme().equals("jdbc") ? "polylock.retention" : Retention.OPTION;
        return PolylockProperties.withOption(url, option, Long.toString(retention.toMillis()));
    }
}

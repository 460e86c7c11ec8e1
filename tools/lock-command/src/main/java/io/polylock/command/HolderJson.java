// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.spi.Holder;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Shows locks as a JSON array for scripts. A value that the store does not have is null. */
final class HolderJson {

    private HolderJson() {}

    static Stream<String> lines(List<Holder> holders) {
        int last = holders.size() - 1;
        return holders.isEmpty()
                ? Stream.of("[]")
                : IntStream.rangeClosed(0, last)
                        .mapToObj(i -> (i == 0 ? "[" : " ") + object(holders.get(i)) + (i == last ? "]" : ","));
    }

    private static String object(Holder holder) {
        String token = holder.fencingToken().isPresent()
                ? Long.toString(holder.fencingToken().getAsLong())
                : "null";
        return "{\"lock\": " + string(holder.name())
                + ", \"holder\": " + holder.label().map(HolderJson::string).orElse("null")
                + ", \"token\": " + token
                + ", \"millisLeft\": "
                + millis(holder.remaining()) + ", \"millisHeld\": " + millis(holder.heldFor()) + "}";
    }

    private static String millis(Optional<Duration> time) {
        return time.map(known -> Long.toString(known.toMillis())).orElse("null");
    }

    private static String string(String text) {
        StringBuilder json = new StringBuilder("\"");
        text.codePoints().forEach(point -> {
            if (point == '"' || point == '\\') {
                json.append('\\').appendCodePoint(point);
            } else if (Character.isISOControl(point)) {
                json.append(String.format(Locale.ROOT, "\\u%04x", point));
            } else {
                json.appendCodePoint(point);
            }
        });
        return json.append('"').toString();
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.CsvSource;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

class RedisErrorsTest {

    private static final String PLACE = "Redis at host:1";

    @ParameterizedTest
    @CsvFileSource(files = "../lock-engine/src/test/resources/redis-errors.csv", delimiter = '|')
    @CsvSource(
            delimiter = '|',
            value = {
                "MOVED 12 other:2|REFUSED",
                "CROSSSLOT Keys in request don't hash to the same slot|REFUSED",
                "|UNKNOWN"
            })
    void mapsAnErrorToItsOutcome(String error, Outcome outcome) {
        LockBackendException failure = RedisErrors.refused(PLACE, new JedisDataException(error));

        assertThat(failure.outcome()).isEqualTo(outcome);
        assertThat(failure).message().startsWith(PLACE).doesNotContain("args beginning with");
    }

    /** With the messages of Redis 6.2, 7.0 and later. */
    @Test
    void namesTheMissingPermission() {
        String digest = new String(LockScripts.ACQUIRE.digest(), UTF_8);
        int line = (int) new String(LockScripts.ACQUIRE.text(), UTF_8)
                        .lines()
                        .takeWhile(text -> !text.contains("'time'"))
                        .count()
                + 1;
        String unnamed = "The user executing the script can't run this command or subcommand";
        for (String error : List.of(
                "ERR Error running script (call to f_" + digest + "): @user_script:" + line + ": @user_script: " + line
                        + ": " + unnamed,
                "ERR " + unnamed + " script: " + digest + ", on @user_script:" + line + ".",
                "ERR ACL failure in script: User me has no permissions to run the 'time' command",
                "NOPERM User me has no permissions to run the 'time' command")) {
            assertThat(RedisErrors.refused(PLACE, new JedisDataException(error)))
                    .hasMessageContaining("does not give this user a permission that locks need: +time (NOPERM)");
        }
    }

    @Test
    void dropsACauseThatRepeatsArguments() {
        JedisDataException repeating =
                new JedisDataException("ERR unknown command 'AUTH', with args beginning with: 'me' 'secret' ");
        for (LockBackendException failure : new LockBackendException[] {
            RedisErrors.refused(PLACE, repeating),
            RedisErrors.noConnection(PLACE, new JedisConnectionException(repeating)),
            RedisErrors.noAnswer(PLACE, new JedisConnectionException(repeating))
        }) {
            assertThat(failure).message().doesNotContain("secret");
            assertThat(failure).hasNoCause();
        }
    }
}

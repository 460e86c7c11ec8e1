// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redisson.internal.client.RedissonErrors;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.client.RedisException;

/** Error messages of several server versions, as Redisson passes them on. */
class ServerErrorsTest {

    /** The line with the command TIME. */
    private static final int LINE =
            LockScripts.ACQUIRE.text().lines().toList().indexOf("local time = redis.call('time')") + 1;

    @ParameterizedTest
    @CsvFileSource(files = "../lock-engine/src/test/resources/redis-errors.csv", delimiter = '|')
    void mapsAnErrorToItsOutcome(String error, Outcome outcome) {
        RedisException failure = new RedisException(error + ". channel: [id: 1] command: x");

        assertThat(RedissonErrors.of("it", failure).outcome()).isEqualTo(outcome);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ERR Error running script (call to f_SCRIPT): @user_script:LINE: @user_script: LINE: The user executing the script can't run this command or subcommand | need: +time (NOPERM)",
                "ERR The user executing the script can't run this command or subcommand script: SCRIPT, on @user_script:LINE. | need: +time (NOPERM)",
                "ERR ACL failure in script: User locks has no permissions to run the 'time' command script: SCRIPT, on @user_script:LINE. | need: +time (NOPERM)",
                "NOPERM User locks has no permissions to run the 'config|get' command | +config|get",
                "NOPERM No permissions to access a key | the key of the lock",
                "NOPERM this user has no permissions to access one of the channels used as arguments | &redisson_lock__channel:*",
                "ERR Unknown Redis command called from script script: SCRIPT, on @user_script:LINE. | does not support a command that locks need: TIME",
                "ERR unknown command 'EVALSHA', with args beginning with: 's3cret' | does not support a command that locks need: EVALSHA",
                "ERR unknown command `AUTH`, with args beginning with: `locks` `s3cret`, | does not support a command that locks need: AUTH"
            })
    void theMessageNamesTheMissingPermissionOrCommandAndNoArguments(String line) {
        int end = line.lastIndexOf(" | ");
        String message = line.substring(0, end)
                .replace("SCRIPT", LockScripts.ACQUIRE.digest())
                .replace("LINE", Integer.toString(LINE));

        LockBackendException failure =
                RedissonErrors.of("it", new RedisException(message + ". channel: [id: 1] command: x"));

        assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
        assertThat(failure).hasMessageContaining(line.substring(end + 3));
        StringWriter text = new StringWriter();
        failure.printStackTrace(new PrintWriter(text, true));
        assertThat(List.of(text.toString(), failure.toString())).noneMatch(each -> each.contains("s3cret"));
    }
}

// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Each wrong call gets one line that says what to do, without a password. */
@Tag("tools")
class WrongArgumentsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --nope                                     | 2   | Unknown option: '--nope'; see 'polylock --help'
            bogus                                      | 2   | Unmatched argument at index 0: 'bogus'; see 'polylock --help'
            run                                        | 125 | Missing required parameters: 'NAME', 'COMMAND'; see 'polylock run --help'
            run name                                   | 125 | Missing required parameter: 'COMMAND'; see 'polylock run --help'
            run name --                                | 125 | Missing required parameter: 'COMMAND'; see 'polylock run --help'
            run -w soon name true                      | 125 | Invalid value for option '--timeout': 'soon' is not a duration such as 10s, 5m or 1h; see 'polylock run --help'
            run -t 500ms name true                     | 125 | the TTL must be at least 1s, because COMMAND needs time to end before the lock does; see 'polylock run --help'
            run -E 256 name true                       | 125 | an exit code must be 0 to 255 but was 256; see 'polylock run --help'
            run --permits 0 name true                  | 125 | the number of permits must be 1 to 100 but was 0; see 'polylock run --help'
            run --permits many name true               | 125 | Invalid value for option '--permits': 'many' is not an int; see 'polylock run --help'
            run -x --permits 2 name true               | 125 | -x asks for an exclusive lock, and --permits for 2 holders: remove one of them; see 'polylock run --help'
            run -u memory:x name true                  | 125 | a memory: store exists in one process only, so other processes do not see its locks; see 'polylock run --help'
            run -sx name true                          | 125 | -x asks for an exclusive lock, and -s for a shared one: remove one of them; see 'polylock run --help'
            run --shared --permits 2 name true         | 125 | -s asks for a lock that readers share, and --permits for 2 holders: remove one of them; see 'polylock run --help'
            run -sw 5 --shared -o name true            | 125 | -o of flock is not needed: COMMAND inherits no descriptor of the lock; see 'polylock run --help'
            run -no name true                          | 125 | -o of flock is not needed: COMMAND inherits no descriptor of the lock; see 'polylock run --help'
            run --no-fork name true                    | 125 | -F of flock is not supported: polylock must keep running to renew the lock; see 'polylock run --help'
            run -u 9                                   | 125 | -u needs a URL, and does not unlock as for flock: use 'polylock release'; see 'polylock run --help'
            run -n 9                                   | 125 | COMMAND is missing: unlike flock, polylock cannot tie a lock to a file descriptor; see 'polylock run --help'
            run name -c ls -s                          | 125 | -c needs exactly one argument; see 'polylock run --help'
            ls -u nonsense                             | 2   | a lock URL must start with a scheme, such as redis://host:port or memory:name; see 'polylock ls --help'
            ls name redis://:hush@localhost            | 2   | Unmatched argument at index 2: 'redis:…'; see 'polylock ls --help'
            ls --verbose --url nonsense                | 2   | a lock URL must start with a scheme, such as redis://host:port or memory:name; see 'polylock ls --help'
            release -v -u nonsense name                | 2   | a lock URL must start with a scheme, such as redis://host:port or memory:name; see 'polylock release --help'
            quorum init                                | 2   | no quorum: pass its URL, or set POLYLOCK_URL; see 'polylock quorum --help'
            quorum status                              | 2   | no quorum: pass its URL, or set POLYLOCK_URL; see 'polylock quorum --help'
            release                                    | 2   | Missing required parameter: 'NAME'; see 'polylock release --help'
            """)
    void aWrongCallGetsOneLine(String arguments, int code, String message) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLine line =
                LockCommands.commandLine().setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));

        assertThat(line.execute(arguments.split(" "))).isEqualTo(code);
        assertThat(err.toString()).isEqualTo("polylock: " + message + "\n");
        assertThat(out.toString()).isEmpty();
    }
}

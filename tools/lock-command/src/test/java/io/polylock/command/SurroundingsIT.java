// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import io.polylock.command.InstalledCommand.Result;
import io.polylock.servers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs a probe program directly and under {@code polylock run}, and compares what it sees. */
@Execution(CONCURRENT)
@EnabledOnOs(OS.LINUX)
@Tag("tools")
class SurroundingsIT {

    private static final RedisServer SERVER = RedisServer.start();

    /** Writes its report to a file, because its streams may be closed. */
    private static final String PROBE = """
            #!/bin/bash
            (
                exec >>"$REPORT" 2>&1
                printf 'argument %q\\n' "$0" "$@"
                grep -azvE '^(POLYLOCK_(NAME|TOKEN|PERMIT|RUN)|_)=' /proc/$$/environ | tr '\\0' '\\n'
                for file in /proc/$$/cwd /proc/$$/fd/*; do echo "${file##*/} $(readlink "$file" | sed 's/:.*//')"; done
                grep -E '^(Umask|Uid|Gid|Groups|NSpgid|NSsid|SigIgn|SigBlk)' /proc/self/status
                cat /proc/$$/limits
                for fd in $INPUTS; do cat <&$fd; done
                echo probed
            )
            echo output; echo error >&2
            exit 7
            """;

    /** Each starts the probe with $run before it. */
    private static final List<String> SURROUNDINGS = List.of("""
            INPUTS='0 3 9 42' env directory=mine java=mine polylock_0=mine a.b-c=mine PWD=/wrong IFS=x EMPTY= \\
              LINES=$'a\\n\\'b\\\\ ${HOME}\\xe4' LC_ALL= LANG=xx_XX.UTF-8 JAVA_TOOL_OPTIONS=-XX:+UseG1GC \\
              JDK_JAVA_OPTIONS=-XX:+UseParallelGC _JAVA_OPTIONS=-Xms512m \\
              $run ./probe $'M\\xe4rz' $'M\\xc3\\xa4rz' '' '*' @probe -- <<<0 3<<<3 9<<<9 42<<<42
            """, """
            trap '' HUP INT QUIT PIPE; umask 027; ulimit -Sn 200; ln -sf probe a=b
            $run ./a=b <&- >&- 2>&-
            """, """
            mkdir -p -m 311 unreadable; cd unreadable
            [ $UID != 0 ] || user='setpriv --reuid 65534 --regid 65534 --clear-groups'
            $user env -i REPORT="$REPORT" JAVA_HOME="$JAVA_HOME" POLYLOCK_URL="$POLYLOCK_URL" $run ../probe >/dev/full
            """);

    private static String comparison(String shell, String surroundings) {
        return """
            chmod 755 . probe; cp "$polylock" "$polylock.jar" .; chmod a+r polylock*
            export REPORT=$PWD/report
            for run in '' "%s $PWD/polylock run $PWD"; do
                : >report; chmod 666 report
                (%s exit $?) >out 2>err
                echo "exit code $?" | cat -v report out err - >"seen${run:+-locked}"
            done
            chmod -R u+r .
            diff seen seen-locked; grep -x probed seen
            """.formatted(shell, surroundings);
    }

    @TempDir
    private Path directory;

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    static Stream<String> comparisons() {
        return SURROUNDINGS.stream()
                .flatMap(each -> Stream.of("sh", "bash --posix").map(shell -> comparison(shell, each)));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("comparisons")
    void theProgramSeesTheSameAsWithoutPolylock(String comparison) throws IOException {
        Files.writeString(directory.resolve("probe"), PROBE);
        Files.writeString(directory.resolve("compare"), comparison);
        try (InstalledCommand polylock = new InstalledCommand(directory, SERVER.url())) {
            assertThat(polylock.script("bash compare").result())
                    .as(comparison)
                    .isEqualTo(new Result(0, "probed\n", ""));
        }
    }
}

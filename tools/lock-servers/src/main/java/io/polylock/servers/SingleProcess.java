// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.time.Duration;

/** A server that consists of one process, so that one signal stops, continues or kills it. */
interface SingleProcess extends ServerProcess {

    /** The script for the {@link Supervisor}. */
    String SUPERVISE = """
            end() {
              [ "$pid" ] || return
              kill -s KILL "$pid"
              wait "$pid"
              pid=
            }
            start "$@"
            while read -r order; do
              case $order in
                START) start "$@" ;;
                KILL) end; echo killed ;;
                *) kill -s "$order" "$pid"; echo signalled ;;
              esac
            done
            end
            rm -rf "$directory"
            """;

    Duration SIGNAL_LIMIT = Duration.ofSeconds(10);

    @Override
    default void pause() {
        signal("STOP", ProcessState.STOPPED);
    }

    @Override
    default void resume() {
        signal("CONT", ProcessState.RUNNING);
    }

    @Override
    default void kill() {
        supervisor().order("KILL");
    }

    private void signal(String name, ProcessState expected) {
        Supervisor supervisor = supervisor();
        supervisor.order(name);
        Await.within(SIGNAL_LIMIT, () -> supervisor.state() == expected || supervisor.state() == ProcessState.ENDED);
        ProcessState actual = supervisor.state();
        if (actual != expected) {
            throw new IllegalStateException(this + " with pid " + supervisor.pid() + " is " + actual + ", not "
                    + expected + ", after SIG" + name);
        }
    }
}

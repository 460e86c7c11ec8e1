# SPDX-License-Identifier: Apache-2.0
# Ends a command if the process that holds its lock is killed or stopped. Reads lines from that process:
#   SECONDS PAUSE PID:START...   ends these processes unless the next line arrives in time; SIGKILL follows SIGTERM after ten pauses
#   end                          the command has ended
# $1 and $2: the variable and the session of the processes of the command

# These signals may reach all processes of a group or of a service.
trap '' HUP INT QUIT TERM USR1 USR2 ALRM TSTP TTIN TTOU

variable=$1
session=$2

children() {
    if [ -e "/proc/$$/task/$$/children" ]; then
        cat "/proc/$1/task/"*/children
    else
        ps -A -o ppid= -o pid= | while read -r parent child; do
            [ "$parent" != "$1" ] || echo "$child"
        done
    fi
}

# Prints processes and all that they have started, parents first.
tree() {
    for process in "$@"; do
        case " $seen " in *" $process "*) continue ;; esac
        seen="$seen $process"
        echo "$process"
        tree $(children "$process")
    done
}

running() {
    for process in "$@"; do
        ! kill -0 "$process" || echo "$process"
    done
}

# Prints the ids that no other process has got in the meantime. Without /proc, all start times are empty.
unchanged() {
    for process in "$@"; do
        read -r stat <"/proc/${process%:*}/stat" || stat=
        set -- ${stat##*) }
        [ "${20:-}" != "${process#*:}" ] || echo "${process%:*}"
    done
}

# Prints the processes of the command, also those whose parent has ended. Needs /proc.
marked() {
    for file in $(grep -lF -e "$variable" /proc/[0-9]*/environ); do
        read -r stat <"${file%environ}stat" || continue
        set -- ${stat##*) }
        [ "$4" != "$session" ] || echo "${stat%% *}"
    done
}

# Prints the next line; nothing if the input ends, or after $1 seconds.
read_within() {
    sleep "$1" &
    timer=$!
    {
        read -r line <&3 && echo "$line"
        kill -s KILL "$timer"
    } &
    ! wait "$timer" || kill -s KILL $!
    wait
}

exec 3<&0
read -r line || exit 0
while [ -n "$line" ]; do
    [ "$line" != end ] || exit 0
    set -- $line
    line=$(read_within "$1")
done

pause=$2
shift 2
# A command whose process id is not known yet gets its environment a moment after its start.
[ $# -gt 0 ] || sleep "$pause"
left=$(tree $(unchanged "$@") $(marked))
kill -s TERM $left
for step in 1 2 3 4 5 6 7 8 9 10; do
    left=$(running $left)
    [ -n "$left" ] && [ "$pause" != 0.000 ] && sleep "$pause" || break
done
kill -s KILL $(tree $left)
kill -s KILL $(tree $(marked))

# SPDX-License-Identifier: Apache-2.0
# Ends a command if the polylock process that runs it is killed. Reads lines from that process:
#   watch PID        the process of the command
#   SIGNAL PID...    sends a signal
#   hurry            the lease ends soon: no time is left between SIGTERM and SIGKILL
#   end              the command has ended
# $1 and $2: the number and the length of the pauses between SIGTERM and SIGKILL, in seconds
# $3 and $4, if the lease has a fencing token: the two variables that identify it in the environment of the command

# Ctrl-C reaches the whole process group.
trap '' HUP INT QUIT TERM USR1

steps=$1
pause=$2
command=

children() {
    if [ -e "/proc/$1/task/$1/children" ]; then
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
        echo "$process"
        tree $(children "$process")
    done
}

running() {
    for process in "$@"; do
        ! kill -0 "$process" || echo "$process"
    done
}

# Prints the processes whose environment has both variables. Needs /proc.
with_variables() {
    for file in $(grep -lzxF -e "$1" /proc/[0-9]*/environ); do
        ! grep -qzxF -e "$2" "$file" || basename "${file%/environ}"
    done
}

while read -r word pids; do
    case $word in
        watch) command=$pids ;;
        hurry) steps=0 ;;
        end) exit 0 ;;
        *) kill -s "$word" $pids ;;
    esac
done

# The input has ended without "end": polylock was killed.
# It may have started the command without sending its process id. The command gets its environment a moment after its start.
while [ -z "$command" ] && [ $# = 4 ] && [ "$steps" -gt 0 ]; do
    sleep "$pause" || break
    steps=$((steps - 1))
    command=$(with_variables "$3" "$4")
done
[ -n "$command" ] || exit 0
left=$(tree $command)
kill -s TERM $left
while [ "$steps" -gt 0 ]; do
    left=$(running $left)
    [ -n "$left" ] || exit 0
    sleep "$pause" || break
    steps=$((steps - 1))
done
kill -s KILL $(tree $left)

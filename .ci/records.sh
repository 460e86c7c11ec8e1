# shellcheck shell=bash
# The suites, and the files in which .ci/run records for .ci/release that a suite has passed. All checkouts of a user share them.

# shellcheck disable=SC2034 # both scripts use it
suites=(gate failover versions search tools long containers)
cache=${XDG_CACHE_HOME:-${HOME:-$PWD/target}/.cache}/polylock

# Takes a suite, and prints the path of its record for the last commit. Prints nothing if the checkout differs from that commit.
# The name depends on the content of the files. Only for the gate does that include the prose.
record_of() {
    local changes prose=$'\tdocs/|\\.md$'
    changes=$(git status --porcelain 2>/dev/null) && [ -z "$changes" ] || return 0
    [ "$1" != gate ] || prose='^$'
    echo "$cache/passed/$1-$(git ls-tree -r HEAD | grep -vE "$prose" | git hash-object --stdin)"
}

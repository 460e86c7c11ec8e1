# shellcheck shell=bash
# The functions with which .ci/run installs the servers of the tests.

PATH=$PATH:/usr/sbin
. .ci/records.sh

require_stores() {
    require_program redis-server redis-server # the clock of the bundled one cannot be moved
    require_program cc gcc libc6-dev          # compiles the library that moves it
    require_server POLYLOCK_MONGODB_HOME "$cache/mongodb" mongodb=8.3
    require_server POLYLOCK_MYSQL_HOME "$cache/mysql-8.4" mysql-server=8.4
}

# Only the Galera clusters use this MariaDB. A node that joins gets its data through rsync.
require_galera() {
    require_program /usr/bin/wsrep_sst_rsync mariadb-server
    require_program /usr/lib/galera/libgalera_smm.so galera-4
    require_program rsync rsync
}

# Takes a variable, a directory and packages of conda-forge.
# Unless the variable names an installation of the user, installs them into the directory once, and sets the variable.
require_server() {
    [ -z "${!1:-}" ] || return 0
    if [ ! -f "$2/.complete" ]; then
        command -v micromamba >/dev/null ||
            fail "needs micromamba on the PATH to install $3; or install that server and set $1 to the directory above its bin"
        rm -rf "$2"
        micromamba create -q -y -p "$2" -c conda-forge "${@:3}"
        touch "$2/.complete"
    fi
    export "$1=$2"
}

# Takes a program, or the path of a library, and its Debian packages. Installs these if it is missing.
require_program() {
    if command -v "$1" >/dev/null || [[ $1 == /* && -e $1 ]]; then
        return
    fi
    if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
        fail "needs $1; install it, for example with 'sudo apt-get install ${*:2}'"
    fi
    apt-get -qq update
    install_without_services "${@:2}"
}

# A package starts its service unless a policy forbids that. A policy that the machine already has stays in force.
install_without_services() (
    policy=/usr/sbin/policy-rc.d
    if [ ! -e "$policy" ]; then
        trap 'rm -f "$policy"' EXIT
        printf '#!/bin/sh\nexit 101\n' >"$policy"
        chmod +x "$policy"
    fi
    DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends "$@" >/dev/null
)

# Replaces the servers by their lowest supported versions. MySQL has that already. Neither Debian nor conda-forge has MariaDB 10.6.
require_lowest_stores() {
    unset POLYLOCK_{MONGODB,POSTGRES,REDIS}_HOME
    require_server POLYLOCK_MONGODB_HOME "$cache/mongodb-7.0" mongodb=7.0
    local readable=$cache
    [ "$(id -u)" != 0 ] || readable=/var/cache/polylock # PostgreSQL then runs as nobody, who cannot read the home of root
    require_server POLYLOCK_POSTGRES_HOME "$readable/postgresql-15" postgresql=15 tzdata
    require_server POLYLOCK_REDIS_HOME "$cache/redis-6.2" redis-server=6.2
    export POLYLOCK_REDIS_BINARY=$POLYLOCK_REDIS_HOME/bin/redis-server
}

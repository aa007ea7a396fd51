# shellcheck shell=bash
# Sourced by the other scripts: makes sure that a program is there, or says what to do.

# Runs a command as root, with sudo where that is needed and possible.
as_root() {
    if [ "$(id -u)" = 0 ]; then
        "$@"
    elif command -v sudo >/dev/null 2>&1; then
        sudo "$@"
    else
        echo "needs root or sudo: $*" >&2
        return 1
    fi
}

# require_command PROGRAM PACKAGE: installs the Debian package where there is apt, and explains where there is not.
require_command() {
    local program=$1 package=$2
    command -v "$program" >/dev/null 2>&1 && return 0
    if ! command -v apt-get >/dev/null 2>&1; then
        echo "missing: $program. Install it with your package manager (Debian's package is called $package)." >&2
        exit 1
    fi
    install_package "$package" "$program"
}

update_package_lists() {
    [ -n "${has_package_lists:-}" ] || as_root apt-get update -qq
    has_package_lists=true
}

# install_package PACKAGE PURPOSE: with apt. A server in it is not started as a service (that is what RUNLEVEL is for).
install_package() {
    echo "installing $1 (for $2)"
    update_package_lists
    as_root env RUNLEVEL=1 DEBIAN_FRONTEND=noninteractive \
        apt-get install -y -qq --no-install-recommends "$1" >/dev/null
}

require_swift() {
    command -v swift >/dev/null 2>&1 && return 0
    echo "missing: swift 6.2.3 or later; see https://www.swift.org/install" >&2
    exit 1
}

# require_header HEADER PACKAGE: the same for a header of a C library.
require_header() {
    local header=$1 package=$2
    require_command cc gcc
    echo "#include <$header>" | cc -E - >/dev/null 2>&1 && return 0
    if ! command -v apt-get >/dev/null 2>&1; then
        echo "missing: the C header $header. Install its library with your package manager (Debian's package is called $package)." >&2
        exit 1
    fi
    install_package "$package" "$header"
}

# Python that can make virtual environments; with Debian's own, that is a package of its own.
require_venv() {
    require_command python3 python3
    python3 -c 'import ensurepip, venv' >/dev/null 2>&1 && return 0
    if ! command -v apt-get >/dev/null 2>&1; then
        echo "missing: the venv module of python3. Install it with your package manager (Debian: python3-venv)." >&2
        exit 1
    fi
    install_package python3-venv "virtual environments"
}

# require_python_packages FOLDER PACKAGE...: a virtual environment below the root with these packages. It is made anew when
# the list or python itself has changed.
require_python_packages() {
    local folder=$1 wanted
    shift
    require_venv
    wanted=$( (python3 --version; printf '%s\n' "$@") | cksum)
    [ "$(cat "$folder/complete" 2>/dev/null)" = "$wanted" ] && return 0
    echo "installing into $folder: $*"
    rm -rf "$folder"
    # Installing pip takes longer than most packages, so use Python's own if it can install elsewhere (22.3 and later).
    python3 -m venv --without-pip "$folder"
    local pip=(python3 -m pip --python "$folder/bin/python")
    if ! "${pip[@]}" --version >/dev/null 2>&1; then
        python3 -m venv "$folder"
        pip=("$folder/bin/pip")
    fi
    "${pip[@]}" install --quiet --disable-pip-version-check --only-binary :all: "$@"
    echo "$wanted" >"$folder/complete"
}

# conda_package NAME SPECIFICATION [FOLDER]: installs a package of conda-forge, by default into .build-tools/NAME. Without micromamba
# it says how to get that, and returns 1.
conda_package() {
    local folder=${3:-$PWD/.build-tools/$1} specification=$2
    [ "$(cat "$folder/complete" 2>/dev/null)" = "$specification" ] && return 0
    if ! command -v micromamba >/dev/null 2>&1; then
        echo "not installed: $specification, from conda-forge. It needs micromamba: see https://mamba.readthedocs.io" >&2
        return 1
    fi
    echo "installing into ${folder#"$PWD"/}: $specification"
    rm -rf "$folder"
    micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge "$specification" >/dev/null || exit 1
    echo "$specification" >"$folder/complete"
}

# Other people's clients, from PyPI. kazoo's SASL needs pure-sasl, which has no wheel.
require_test_packages() {
    require_python_packages .venv redis==8.1.0 hiredis==3.5.0 python-redis-lock==4.0.1 deno==2.9.8 kazoo==2.11.0 \
        --no-binary pure-sasl pure-sasl==0.6.2
}

# The site's generator, with the packages that decide how a page is rendered. It formats Python signatures with ruff.
require_site_packages() {
    require_python_packages .venv-docs zensical==0.1.9 mkdocstrings==1.0.8 mkdocstrings-python==2.0.12 griffelib==2.5.0 \
        Markdown==3.11.5 pymdown-extensions==14.1 Pygments==2.21.1 markdown-it-py==4.4.0 ruff==0.17.8
}

# What runs the clients for JavaScript and Python. Deno is among the packages.
require_client_tests() {
    require_command node nodejs
    require_command setpriv util-linux
    require_test_packages
}

# The servers, frameworks and bundlers in which Clients/HostTests runs the clients.
require_host_tests() {
    require_python_packages .venv-hosts 'gunicorn[gevent]==27.0.1' gevent==26.9.0 eventlet==0.41.4 APScheduler==3.11.4 \
        'celery[redis]==5.7.0' redis==8.1.0 fastapi==0.170.12 uvicorn==0.59.0 httpx2==2.19.1 pytest==9.2.0 \
        prometheus-client==0.27.0 opentelemetry-sdk==1.46.2 psycopg==3.3.11
    require_postgres   # for the guard's recipe; it brings psycopg's libpq
    require_command redis-server redis-server   # Celery's broker
    require_command uwsgi_python3 uwsgi-plugin-python3   # PyPI has only its source
    require_command esbuild esbuild
    require_command sqlite3 sqlite3   # for the tutorial
    [ -n "${DLOCK_SOAK:-}" ] || return 0
    require_command npm npm
    # The tests of what is missing are skipped.
    conda_package node18 nodejs=18 || true
    unpack_node_package jest
    unpack_node_package webpack
}

# unpack_node_package NAME: unpacks a Debian package with its modules into .build-tools/NAME. apt refuses to install it beside a
# Node that is not Debian's.
unpack_node_package() {
    local name=$1 folder=$PWD/.build-tools/$1 package
    [ -e "$folder/complete" ] && return 0
    if ! command -v apt-get >/dev/null 2>&1; then
        echo "not installed: $name. It is taken from Debian's packages, and needs apt." >&2
        return 0
    fi
    echo "unpacking into .build-tools/$name: $name"
    update_package_lists
    rm -rf "$folder"
    mkdir -p "$folder/packages/partial"
    # With an empty list of installed packages, apt downloads all dependencies.
    apt-get install -y -qq --download-only --no-install-recommends -o Debug::NoLocking=true -o Dir::State::status=/dev/null \
        -o Dir::Cache="$folder/packages" -o Dir::Cache::archives="$folder/packages" "$name" >/dev/null
    for package in "$folder"/packages/*_all.deb; do dpkg-deb --extract "$package" "$folder"; done
    rm -rf "$folder/packages"
    # Only Debian's Node looks for modules in a folder called nodejs, and has the variable that Debian's patches read.
    ln -s nodejs "$folder/usr/share/node_modules"
    grep -rlZ --include='*.js' node_relative_path "$folder/usr/share/nodejs" |
        xargs -0r sed -i 's/, \.\.\.process\.config\.variables\.node_relative_path.*)]/]/'
    touch "$folder/complete"
}

# What the tests of the Redis store run against and beside: four servers, and other people's clients.
require_redis_tests() {
    require_command redis-server redis-server
    # The tests of a server that is missing are skipped.
    conda_package redis6 redis-server=6.2 || true
    conda_package redis8 redis-server=8.8 || true
    conda_package valkey9 valkey-server=9.1 || true
    require_header lua5.1/lua.h liblua5.1-0-dev   # runs the scripts in the fake server
    require_header lua5.4/lua.h liblua5.4-dev     # the same, as Dragonfly and Garnet do
    require_command openssl openssl   # certificates for tests with TLS
    require_test_packages
    require_python_packages .venv-redlock redlock-ng==2.0.4   # needs another version of redis
}

# require_file PATH PACKAGE: the same as require_command, for a file that a Debian package brings.
require_file() {
    local file=$1 package=$2
    [ -e "$file" ] && return 0
    if ! command -v apt-get >/dev/null 2>&1; then
        echo "missing: $file (it is in Debian's package $package)" >&2
        exit 1
    fi
    install_package "$package" "$file"
}

# What the tests of the ZooKeeper store run against and beside: servers, Curator and kazoo.
require_zookeeper_tests() {
    require_file /usr/share/java/zookeeper.jar libzookeeper-java
    require_command javac default-jdk-headless   # Curator's part in the tests is compiled
    require_file /usr/share/java/curator-recipes.jar libcurator-recipes-java
    require_command openssl openssl
    require_test_packages
}

# The server of the system, which Debian keeps outside of PATH.
require_postgres() {
    compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || require_file '/usr/lib/postgresql/VERSION/bin/initdb' postgresql
    require_command setpriv util-linux   # servers refuse to run as root
}

# What the tests of the PostgreSQL store run against: two servers and a pooler.
require_postgres_tests() {
    require_postgres
    require_file /usr/sbin/pgbouncer pgbouncer
    [ -z "${DLOCK_SOAK:-}" ] || require_file /usr/sbin/pgpool pgpool2
    require_command openssl openssl
    # The tests of a server that is missing are skipped.
    conda_postgres 18 || true
}

# conda_postgres VERSION: conda_package for PostgreSQL, as .build-tools/postgresVERSION.
conda_postgres() {
    local name=postgres$1 specification=postgresql=$1
    if [ "$(id -u)" != 0 ] || setpriv --reuid=65534 --regid=65534 --clear-groups test -x "$PWD"; then
        conda_package "$name" "$specification"
        return
    fi
    # The server's user cannot enter this checkout, and the programs work only where they were installed.
    local folder=/var/cache/dlock-tests-$name
    conda_package "$name" "$specification" "$folder" || return
    chmod -R a+rX "$folder"
    mkdir -p .build-tools
    rm -rf ".build-tools/$name"
    ln -s "$folder" ".build-tools/$name"
}

# An API server with its etcd, kubectl, and kube-scheduler as a user of client-go. Without them those tests are skipped.
require_kubernetes_tests() {
    require_command openssl openssl
    conda_package kubernetes-server kubernetes-server=1.34 || true
    conda_package kubernetes-client kubernetes-client=1.34 || true
    conda_package etcd etcd=3.4 || true
}

# What scripts/model runs: Spin writes a verifier in C, which calls Redis.
require_model_checker() {
    require_command spin spin
    require_command python3 python3
    require_command setpriv util-linux
    require_command redis-server redis-server
    require_header hiredis/hiredis.h libhiredis-dev
}

# Debian 12 has promtool in the package of the server; later releases have a package for it alone.
require_promtool() {
    command -v promtool >/dev/null 2>&1 && return 0
    (require_command promtool promtool) 2>/dev/null || true
    require_command promtool prometheus
}

# The tests start their own sshd on a loopback port. The package would also open port 22 on all interfaces, unless this file exists.
require_ssh() {
    require_command ssh openssh-client
    if [ ! -e /usr/sbin/sshd ] && command -v apt-get >/dev/null 2>&1; then
        echo "creating /etc/ssh/sshd_not_to_be_run, which keeps the system's SSH service off"
        as_root touch /etc/ssh/sshd_not_to_be_run
    fi
    require_file /usr/sbin/sshd openssh-server
}

# What the tests need to build.
require_build_tools() {
    require_command cc gcc              # tests compile the libraries that they preload
    require_header lua5.1/lua.h liblua5.1-0-dev  # runs the scripts in the fake Redis server
    require_header zlib.h zlib1g-dev    # the tests of the Hummingbird example link it (--soak)
}

# What the tests need to run.
require_test_tools() {
    require_command python3 python3    # drives terminals, and is the peer in benchmarks
    require_command flock util-linux   # the peer in tests of kernel locks
    require_command timeout coreutils
    require_command sudo sudo           # a wrapper around commands
    require_command make make           # another one
    require_command ps procps
    require_command busybox busybox     # a shell under another name
    require_command zsh zsh             # another interactive shell
    require_ssh                         # feeds a script to a terminal
    require_command tmux tmux           # dlock in a window of it
    require_command ip iproute2         # a machine of its own for some processes
    require_command systemd-analyze systemd  # checks the units among the examples
    require_file /usr/share/zoneinfo/Europe/Berlin tzdata  # periods of the calendar
    require_promtool                   # checks metrics and alert rules
    require_python_packages .venv-examples check-jsonschema==0.40.0 kubernetes-validate==1.37.0 PyYAML==6.0.5
    require_redis_tests                # four servers, and other clients for them
    require_zookeeper_tests            # a server in Java, and other clients for it
    require_postgres_tests             # two servers, and PgBouncer
    require_kubernetes_tests
    require_client_tests               # Node and Deno
    require_host_tests                 # gunicorn, uWSGI and others, for the clients
    require_model_checker
}

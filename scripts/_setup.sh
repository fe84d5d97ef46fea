# The preparations of scripts/demo, scripts/docs and scripts/test, which source this file. Each slow step prints its duration.
# shellcheck shell=bash

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
PROJECT=$PWD
CACHE=${HOLDFAST_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/holdfast}
export PROJECT CACHE
# Some machines set this variable. Python then compiles its modules at each start, so ssod would take three times as long to start, and
# Ansible twice as long.
unset PYTHONDONTWRITEBYTECODE
# Trust the machine's CAs: in some networks, the package index has a certificate of a private CA.
export UV_SYSTEM_CERTS=1
# The environments of the tests and of the demo need no lasting files, even if a CI system runs them (docs/operations/awx.md).
export HOLDFAST_RUNNER=false

say() { printf '\033[1m==> %s\033[0m\n' "$*" >&2; }
die() { printf 'error: %s\n' "$*" >&2; exit 1; }

[ -w "$PROJECT" ] || die "$(id -un) may not write to $PROJECT, where the tools are installed: use a clone of your own"

# step TEXT COMMAND...: run a command, and print one line with its duration. Print the command's output only if it fails.
step() {
  local text=$1 log status started=$SECONDS
  shift
  log=$(mktemp)
  printf '  - %s ... ' "$text" >&2
  # Not in a condition, because bash ignores `set -e` inside one.
  set +e
  (set -e; "$@") >"$log" 2>&1
  status=$?
  set -e
  if [ "$status" = 0 ]; then
    printf '%ss\n' "$((SECONDS - started))" >&2
    rm -f "$log"
  else
    printf 'failed\n' >&2
    tail -n 60 "$log" >&2
    rm -f "$log"
    return 1
  fi
}

# exclusively COMMAND...: wait until no other script sets up this clone. They share their tools, and may run in two terminals at once.
exclusively() {
  {
    flock --nonblock 9 || { say "waiting for another script, which installs its tools"; flock 9; }
    "$@" 9<&-
  } 9<"$PROJECT"
}

need_root() {
  [ "$(id -u)" = 0 ] || die "this starts systemd-nspawn machines, which needs root: run it with sudo"
}

# After a run with sudo, the owner of the clone must still be able to run the tests. Files with several links belong to a cache of root.
give_files_to_owner() {
  [ "$(id -u)" = 0 ] && [ ! -O "$PROJECT" ] || return 0
  find "$PROJECT" -xdev -user 0 \( -type d -o -links 1 \) -exec chown --no-dereference --reference="$PROJECT" {} +
}

# packages NAME...: install the Debian packages that are missing.
packages() { exclusively _install_missing "$@"; }

_install_missing() {
  local missing=() name
  for name in "$@"; do
    dpkg-query -W -f '${Status}' "$name" 2>/dev/null | grep -q 'install ok installed' || missing+=("$name")
  done
  [ ${#missing[@]} -eq 0 ] && return 0
  step "install Debian packages: ${missing[*]}" _install "${missing[@]}"
}

_install() {
  export DEBIAN_FRONTEND=noninteractive
  # Do not start the servers that these packages contain. Only their tools are used.
  local policy=/usr/sbin/policy-rc.d made=
  if [ ! -e "$policy" ]; then
    printf '#!/bin/sh\nexit 101\n' >"$policy"
    chmod 755 "$policy"
    made=1
  fi
  local status=0
  { apt-get update -q && apt-get install -q -y --no-install-recommends "$@"; } || status=$?
  [ -z "$made" ] || rm -f "$policy"
  return "$status"
}

# need_python: stop unless the Python of .python-version is in PATH. pyenv reads this file too.
need_python() {
  local version
  version=$(<.python-version)
  PYTHON=python$version
  "$PYTHON" -c 'import ensurepip' 2>/dev/null || die "this needs Python $version with venv, and no such $PYTHON is in PATH.
To get it: install uv (https://docs.astral.sh/uv), and run: uv python install $version
If you have it, and sudo has changed PATH, run: sudo env \"PATH=\$PATH\" $0"
}

# use_packages LOCK...: install the packages of these lock files into .venv, and put it first in PATH.
use_packages() {
  VENV=$PROJECT/.venv
  exclusively _update_environment "$@"
  PATH=$VENV/bin:$PATH
}

_update_environment() {
  local lock copy
  # An environment without pip is what an interrupted run has left.
  [[ -x $VENV/bin/$PYTHON && -x $VENV/bin/pip ]] || "$PYTHON" -m venv --clear "$VENV"
  for lock in "$@"; do
    copy=$VENV/installed-${lock//\//-}
    cmp --silent "$lock" "$copy" && continue
    step "install the Python packages of $lock" "$VENV/bin/pip" install --no-compile --require-hashes -r "$lock"
    cp "$lock" "$copy"
  done
}

# For age, the daemon starts another Python process, which must find ssod without PYTHONPATH.
need_ssod() { python -I -c 'import ssod' 2>/dev/null || exclusively step "install ssod" pip install --no-deps -e daemon; }

# Make Ansible use the checkout as the collection holdfast.sso, through a link in the folder `collections`. Do not name this folder in
# ansible.cfg: ansible-galaxy would install into it, and fail at the link.
collection_link() {
  local link=$PROJECT/collections/ansible_collections/holdfast/sso
  mkdir -p "${link%/*}"
  # Remove an installed copy, because it would be tested instead of the checkout.
  [ ! -e "$link/MANIFEST.json" ] || rm -rf "$link"
  [ -e "$link" ] || ln --symbolic --force --no-target-directory ../../.. "$link"
  export ANSIBLE_COLLECTIONS_PATH=$PROJECT/collections
}

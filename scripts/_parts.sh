# What each part of scripts/test runs. scripts/test sources this file, and runs each part in a subshell.
# shellcheck shell=bash

# The quick tests need only Python, and the git with which this clone was made.
PACKAGES=(postgresql pgbouncer age openssl curl util-linux procps softhsm2 logrotate zstd rclone gcc libc6-dev prometheus prometheus-alertmanager
  systemd-container mmdebstrap iproute2 iptables openssh-client e2fsprogs nghttp2-client shellcheck default-jdk-headless nginx-light bubblewrap faketime)
# Other distributions have this program under another package name.
command -v chromium >/dev/null || PACKAGES+=(chromium)

# install_packages STEP...: install the Debian packages that these steps need.
install_packages() {
  [ "$*" = quick ] || packages "${PACKAGES[@]}"
  [[ ! " $* " =~ \ (others|molecule-containers)\  ]] || packages podman runc netavark aardvark-dns
}

# part NAME: run it.
part() {
  case $1 in
    medium-daemon) _use_compose; _pytest "$1" --tier medium ;;
    quick-* | medium-* | slow-*) _pytest "$1" --tier "${1%-*}" ;;
    unit-*) _pytest "$1" ;;
    molecule-containers) _containers ;;
    molecule-*) _molecule "${1#molecule-}" ;;
    *) "_$1" ;;
  esac
}

# _pytest PART [OPTION...]
_pytest() {
  [ "${1#*-}" = collection ] || cd daemon || return
  python -m pytest --numprocesses auto --maxprocesses 8 --junit-xml "$PROJECT/reports/junit/$1.xml" "${@:2}"
}

# _use_conda_program PACKAGE: install a package of conda-forge once, such as `rclone>=1.72`, and put its programs first in PATH.
_use_conda_program() {
  local prefix=$PROJECT/.cache/${1//[<>=]/-}
  [ -d "$prefix/bin" ] || step "install $1" micromamba create --yes --prefix "$prefix" --override-channels -c conda-forge "$1"
  PATH=$prefix/bin:$PATH
}

# The tests of env files need Docker Compose 2 or newer, but no engine. Debian 12 has only version 1.
_use_compose() {
  if command -v micromamba >/dev/null; then _use_conda_program "docker-compose>=2"; fi
}

# Use the newest releases instead of the locked ones, to learn of a break before users do.
_unpinned() {
  "$PYTHON" -m venv "$RUN/unpinned"
  PATH=$RUN/unpinned/bin:$PATH
  pip install --no-compile -r requirements/dev.in -e daemon
  # The package `ansible` holds back a new ansible-core for some weeks, and ssod pins cryptography.
  pip install --no-compile --upgrade ansible-core cryptography
  (_pytest unpinned-daemon tests/core)
  _pytest unpinned-collection -m "not slow"
  (cd collections/ansible_collections/holdfast/sso && ansible-lint --offline --profile production -q)
  _molecule default
}

# Give this part the oldest Python of the managed hosts, and a virtual environment with the packages of the daemon's tests.
_use_oldest_python() {
  _use_conda_program python=3.11
  python -m venv "$RUN/oldest-python"
  PATH=$RUN/oldest-python/bin:$PATH
  step "install the daemon's packages" pip install --no-compile --require-hashes -r daemon/requirements.txt -r requirements/daemon.txt
  need_ssod
}

_oldest_python() {
  _use_oldest_python
  _use_compose
  _pytest oldest_python-daemon -m "not slow"
}

# _use_database_programs PACKAGE...: install them in $PROGRAMS until this part ends. PostgreSQL does not run as root, so all may read them.
_use_database_programs() {
  local package
  PROGRAMS=$(mktemp -d)
  trap 'rm -rf "$PROGRAMS"' EXIT
  chmod 755 "$PROGRAMS"
  for package in "$@"; do
    step "install $package" micromamba create --yes --prefix "$PROGRAMS/${package%=*}" --override-channels -c conda-forge "$package"
  done
  _use_compose
  export HOLDFAST_POSTGRESQL=$PROGRAMS/postgresql/bin
}

# The versions are those of docs/operations/requirements.md.
_oldest_databases() {
  local own
  _use_oldest_python
  _use_database_programs postgresql=14 sqlite=3.34.0
  # Python's own SQLite comes second. It supplies the functions that Python cannot be loaded without, and that ssod does not call.
  own=$(python -c 'import sqlite3; print(next(line.split()[-1] for line in open("/proc/self/maps") if "libsqlite3" in line))')
  export LD_PRELOAD="$PROGRAMS/sqlite/lib/libsqlite3.so.0 $own"
  [ "$(python -c 'import sqlite3; print(sqlite3.sqlite_version)')" = 3.34.0 ] || die "this Python does not load SQLite 3.34.0"
  # This build of PostgreSQL has no ICU, and so no English sort order.
  _pytest oldest_databases-daemon -m "not slow" \
    --deselect 'tests/export/test_export_repositories.py::test_no_application_is_left_out_between_two_pages[postgresql]'
}

_newest_database() {
  _use_database_programs postgresql=18
  _pytest newest_database-daemon -m "not slow"
}

# Run the tests of the places with a current rclone. The other parts use Debian's.
_rclone() {
  _use_conda_program "rclone>=1.72"
  _pytest rclone-daemon tests/snapshots tests/processes/test_snapshot_places.py
}

_model() { HOLDFAST_RESTORE_SEEDS=${HOLDFAST_RESTORE_SEEDS:-101-200} _pytest model-daemon --dist load tests/local_copy/test_restore_model.py; }

_ruff() { ruff check && ruff format --check --quiet; }

_mypy() {
  (cd daemon && mypy) && mypy --strict --python-version 3.11 roles/database_cluster/files/sso_database &&
    MYPYPATH=collections mypy --explicit-package-bases --ignore-missing-imports --check-untyped-defs -p ansible_collections.holdfast.sso.plugins
}

_lint() {
  command -v shellcheck >/dev/null || die "shellcheck is missing. As root, run: apt-get install shellcheck"
  shellcheck -x scripts/reference scripts/demo scripts/docs scripts/lock scripts/test scripts/_*.sh .ci/run molecule/shared/on_host/*.sh tests/hosts/standins/*.sh
  shellcheck -e SC1091 roles/cluster_master/files/sso-master  # it sources a file that exists only on cluster hosts
  shellcheck roles/cluster/files/sso-cluster-guard roles/database_cluster/files/sso-database{,-pair} roles/server/files/install-ssod
  _ruff
  _mypy
  yamllint -s .
  # Lint through the link, so that holdfast.sso.* means this checkout.
  (cd collections/ansible_collections/holdfast/sso && ansible-lint --offline --profile production -q &&
    antsibull-docs lint-collection-docs --plugin-docs .)
  scripts/reference --check
  antsibull-changelog lint
}

# mypy runs here and not in _lint, because scripts/docs installs the packages of the site.
_docs() {
  scripts/docs
  mypy --strict scripts/site
}

# Check the tarball of the last commit, as Automation Hub does.
_sanity() {
  local work=$RUN/sanity/ansible_collections/holdfast/sso cache=$HOME/.ansible/test/cache
  rm -rf "$RUN/sanity"
  mkdir -p "$work" "$cache"
  git clone . "$RUN/sanity/source" && ansible-galaxy collection build "$RUN/sanity/source" --output-path "$RUN/sanity"
  tar -xf "$RUN"/sanity/*.tar.gz -C "$work"
  # ansible-test downloads pip from the web unless its cache has get_pip.py. Our get_pip.py installs pip from the package index.
  [ -e "$cache/get_pip_25_2.py" ] || cp tests/sanity/get_pip.py "$cache/get_pip_25_2.py"
  # It also downloads a commit of dill from GitHub, for pylint. Take dill's release from the package index.
  sed -i 's/^dill @ .*/dill/' "$VENV"/lib/*/site-packages/ansible_test/_data/requirements/sanity.pylint.txt
  # A private action has its docstring, and no page for ansible-doc. tests/project/test_plugin_packages.py checks that the others have one.
  (cd "$work" && ansible-test sanity --skip-test action-plugin-docs --venv --color no --python "$(<"$PROJECT/.python-version")")
}

_package() {
  local work=$RUN/package
  rm -rf "$work"
  git clone -q "$PROJECT" "$work/source"
  export HOLDFAST_COLLECTIONS=$work/collections ANSIBLE_COLLECTIONS_PATH=$work/collections
  ansible-galaxy collection install -p "$work/collections" --offline "git+file://$work/source"
  rm -rf "$work/source"
  _molecule default
}

# Run the scenario of the sample role where it stands. Without a host, it must fail.
_sample() {
  local inventory
  touch "$RUN/hosts/sample"
  inventory=$(scripts/testhosts up sample --spec <(echo '{"hosts": [{"name": "app1", "release": "trixie"}]}') | tail -n 1)
  (
    cd samples/clients/roles/invoices || exit
    if TEST_INVENTORY='' molecule test >/dev/null 2>&1; then die "the scenario of the sample role passes without a host"; fi
    TEST_INVENTORY=${inventory#inventory: } molecule test
  )
  scripts/testhosts down sample
  rm "$RUN/hosts/sample"
}

# The containers get the image of the test hosts, so that no registry is needed.
_containers() {
  export CONTAINERS_CONF=$PROJECT/tests/hosts/containers.conf HOLDFAST_IMAGE=localhost/holdfast-testhosts:trixie MOLECULE_COMMAND_BORDERS=false
  tar -C "$(scripts/testhosts image trixie)" -c . | podman import - "$HOLDFAST_IMAGE"
  molecule test -s containers
}

_demo() { python scripts/_demo_local.py; }

_molecule() {
  # Molecule's borders would break the lines of pytest.
  export MOLECULE_COMMAND_BORDERS=false
  if [ -z "${SELECTION-}" ]; then
    _with_new_hosts "$1" test
  else
    [ -d "${HOLDFAST_TESTHOSTS_STATE:-/var/lib/holdfast-testhosts}/mol-$1" ] || _with_new_hosts "$1" destroy converge
    say "the hosts stay after the tests. To remove them, run: scripts/testhosts down mol-$1"
    MOLECULE_SCENARIO_NAME=$1 pytest "molecule/$1/tests" -k "$SELECTION" --junit-xml "reports/junit/$1.xml"
  fi
}

# _with_new_hosts SCENARIO COMMAND...: run commands of Molecule. If one fails or is interrupted, scripts/test removes the hosts at its end.
_with_new_hosts() {
  local command
  touch "$RUN/hosts/mol-$1"
  for command in "${@:2}"; do molecule "$command" -s "$1"; done
  rm "$RUN/hosts/mol-$1"
}

# Exit code 1 means that a figure missed its target, which is only reported. Other codes mean that the measurement failed.
_benchmark() { for name in run writes; do python "daemon/benchmarks/$name.py" --quick || [ $? = 1 ] || return; done; }

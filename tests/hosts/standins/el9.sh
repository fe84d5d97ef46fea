#!/bin/bash
# Gives Debian 12 the shape of Rocky Linux 9: Python 3.9, dnf, firewalld and SELinux's tools, but no apt, dpkg or tar. /usr/lib/standin has
# programs from conda-forge. The packages in /srv/el9 and /srv/el10 put them where Red Hat has them.
set -eu
lib=/usr/lib/standin site=/usr/lib/standin/python3.9/lib/python3.9
ln -sfn bash /usr/bin/sh
mkdir -p /etc/rpm
echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros

# package REPOSITORIES NAME VERSION [HEADERS [SECTIONS]]: make an RPM of the files in /tmp/files.
package() {
  mkdir -p /tmp/files
  {
    printf 'Name: %s\nVersion: %s\nRelease: 1\nSummary: stand-in\nLicense: none\nBuildArch: noarch\nAutoReqProv: no\n%s\n' "$2" "$3" "${4-}"
    printf '%%description\nstand-in\n%%install\ncp -a /tmp/files/. %%{buildroot}\n%s\n%%files\n' "${5-}"
    find /tmp/files ! -type d -printf '/%P\n'
  } >/tmp/package.spec
  for each in $1; do rpmbuild --quiet -bb --define "_rpmdir /srv/$each" --define '__os_install_post %nil' /tmp/package.spec; done
  rm -r /tmp/files
}
link() { mkdir -p "/tmp/files$2" && ln -s "$1" "/tmp/files$2"; }

package "el9 el10" standin-release 1 'Provides: /bin/sh'
link $lib/python3.12/bin/python3.12 /usr/bin
package "el9 el10" python3.12 3.12
mkdir $site/packages
mv $site/site-packages/cryptography $site/packages
link $site/packages/cryptography $site/site-packages
package "el9 el10" python3-cryptography 1
new_site=$lib/python3.12/lib/python3.12
mkdir $new_site/packages
mv $new_site/site-packages/cryptography $new_site/packages
link $new_site/packages/cryptography $new_site/site-packages
package el9 python3.12-cryptography 1 'Requires: python3.12'

# Red Hat's Python has this function. That of conda-forge is built for an older glibc.
cat >$site/sitecustomize.py <<'EOT'
import ctypes, os
os.memfd_create = lambda name, flags: ctypes.CDLL(None).memfd_create(name.encode(), flags)
EOT

# Red Hat's PostgreSQL has both sockets, and logs into its data directory.
cat >>"$(find $lib/postgresql -name postgresql.conf.sample)" <<'EOT'
unix_socket_directories = '/var/run/postgresql, /tmp'
logging_collector = on
EOT
postgresql_server() {
  for name in postgres initdb pg_ctl pg_isready psql createdb pg_dump pg_restore; do link $lib/postgresql/bin/$name /usr/bin; done
  mkdir -p /tmp/files/usr/lib/systemd/system
  cat >/tmp/files/usr/lib/systemd/system/postgresql.service <<'EOT'
[Service]
Type=exec
User=postgres
RuntimeDirectory=postgresql
Environment=PGDATA=/var/lib/pgsql/data
ExecStart=/usr/bin/postgres -D ${PGDATA}
# This build cannot notify systemd.
ExecStartPost=/usr/bin/timeout 60 sh -c 'until grep -qs ^ready ${PGDATA}/postmaster.pid; do kill -0 $MAINPID || exit; sleep 0.1; done'
KillMode=mixed
KillSignal=SIGINT
[Install]
WantedBy=multi-user.target
EOT
  package "$1" postgresql-server 16 "${2-}" '%post
useradd --system --user-group --home-dir /var/lib/pgsql postgres
install --directory --owner postgres --group postgres --mode 0700 /var/lib/pgsql /var/lib/pgsql/data
systemctl daemon-reload'
}
postgresql_server el10
# In EL 9, only a module stream has a version that is new enough.
package el9 postgresql-server 13
postgresql_server el9 'ModularityLabel: postgresql:16:1:el9'
cat >/srv/el9/modules.yaml <<'EOT'
document: modulemd
version: 2
data:
  name: postgresql
  stream: "16"
  version: 1
  context: el9
  arch: noarch
  summary: stand-in
  description: stand-in
  license: {module: [none]}
  profiles: {server: {rpms: [postgresql-server]}}
  artifacts: {rpms: ["postgresql-server-0:16-1.noarch"]}
EOT
createrepo_c --quiet /srv/el9
createrepo_c --quiet /srv/el10
mkdir -p /etc/yum.repos.d /etc/dnf/vars
# shellcheck disable=SC2016  # dnf expands it
printf '[standin]\nname=standin\nbaseurl=file:///srv/el$releasever\ngpgcheck=0\n' >/etc/yum.repos.d/standin.repo
echo 9 >/etc/dnf/vars/releasever
rpm --install /srv/el9/noarch/standin-release-*.rpm

# A policy with only the types and classes that Holdfast's module names. A container cannot enforce a policy.
cat >/tmp/base.cil <<'EOT'
(class sock_file (read write)) (class unix_stream_socket (connectto read write getattr)) (class tcp_socket (read write getattr))
(class fd (use)) (class process (transition dyntransition))
(classorder (sock_file unix_stream_socket tcp_socket fd process))
(type init_t) (type unconfined_service_t) (type var_run_t) (allow init_t self (process (transition)))
(user system_u) (role object_r) (userrole system_u object_r) (roletype object_r init_t)
(sensitivity s0) (sensitivityorder (s0)) (userlevel system_u (s0)) (userrange system_u ((s0) (s0)))
(sid kernel) (sidorder (kernel)) (sidcontext kernel (system_u object_r init_t ((s0) (s0))))
EOT
mkdir -p /etc/selinux/targeted/{policy,contexts/files} /var/lib/selinux
printf 'SELINUX=disabled\nSELINUXTYPE=targeted\n' >/etc/selinux/config
semodule --install /tmp/base.cil

# Only dnf and firewalld keep Debian's Python, at the path at which Ansible looks for the bindings of dnf.
mv /usr/bin/python3.11 /usr/libexec/platform-python
sed --in-place --follow-symlinks '1s|.*|#!/usr/libexec/platform-python|' /usr/bin/dnf /usr/bin/firewall-cmd /usr/sbin/firewalld
ln -sfn $lib/python3.9/bin/python3.9 /usr/bin/python3
ln -sfn $lib/python3.9/bin/python3.9 /usr/bin/python3.9
sed --in-place 's|secure_path=.*|secure_path="/sbin:/bin:/usr/sbin:/usr/bin"|' /etc/sudoers
printf 'PRETTY_NAME="Rocky Linux 9.6 (stand-in)"\nNAME="Rocky Linux"\nVERSION_ID="9.6"\nID="rocky"\nPLATFORM_ID="platform:el9"\n' >/usr/lib/os-release
rm -r /usr/bin/{apt*,dpkg*,tar} /etc/debian_version /etc/apt /var/lib/{apt,dpkg} /var/backups

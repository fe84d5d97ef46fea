#!/bin/sh
# Makes Debian call itself Ubuntu 24.04. Empty packages have the names that only Ubuntu has, and Debian's packages have their programs.
set -eu
printf 'PRETTY_NAME="Ubuntu 24.04 LTS (stand-in)"\nNAME="Ubuntu"\nVERSION_ID="24.04"\nID=ubuntu\nID_LIKE=debian\n' >/usr/lib/os-release
for name in resource-agents-base fence-agents-base fence-agents-extra; do
  mkdir -p "/tmp/$name/DEBIAN"
  printf 'Package: %s\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: stand-in\n' "$name" >"/tmp/$name/DEBIAN/control"
  dpkg-deb --build "/tmp/$name"
  dpkg --install "/tmp/$name.deb"
done

#!/bin/sh
# Turns the layer el9 into AlmaLinux 10, which has Python 3.12 from the start, and no module streams.
set -eu
printf 'PRETTY_NAME="AlmaLinux 10.0 (stand-in)"\nNAME="AlmaLinux"\nVERSION_ID="10.0"\nID="almalinux"\nPLATFORM_ID="platform:el10"\n' >/usr/lib/os-release
echo 10 >/etc/dnf/vars/releasever
rpm --install /srv/el10/noarch/python3.12-*.rpm

"""Carries the SELinux label and the ACL of a file over to the file that replaces it. The functions raise OSError."""

import errno
import os
import stat
import struct
from collections.abc import Mapping

Attributes = Mapping[str, bytes]

_LABEL, _ACL = "security.selinux", "system.posix_acl_access"
NO_ACL: Attributes = {_ACL: b""}
# An ACL is a header, and then entries with a tag, permissions and an id (<linux/posix_acl_xattr.h>).
_ACL_HEADER_BYTES, _ACL_ENTRY, _OWNING_GROUP = 4, struct.Struct("<HHI"), 0x04


def read_attributes(descriptor: int) -> Attributes:
    """Return the SELinux label and the ACL of an open file. An empty ACL means that the file has none."""
    found = dict(NO_ACL)
    for name in (_LABEL, _ACL):
        try:
            found[name] = os.getxattr(descriptor, name)
        except OSError as error:
            if error.errno not in (errno.ENODATA, errno.EOPNOTSUPP):
                raise
    return found


def read_mode(st_mode: int, attributes: Attributes) -> int:
    """Return the file's mode, with the rights that its owning group really has. With an ACL, `st_mode` shows the mask there."""
    entries = _ACL_ENTRY.iter_unpack(attributes.get(_ACL, b"")[_ACL_HEADER_BYTES:])
    group: int = next((allowed for tag, allowed, _unused in entries if tag == _OWNING_GROUP), 0o7)
    return stat.S_IMODE(st_mode) & (~stat.S_IRWXG | group << 3)


def write_attributes(descriptor: int, mode: int, attributes: Attributes) -> None:
    """Give an open file this mode, SELinux label and ACL.

    The named users of an ACL keep their rights, unless the ACL has another `mode`. Then `mode` limits them, like chmod.
    """
    if _LABEL in attributes and read_attributes(descriptor).get(_LABEL) != attributes[_LABEL]:
        try:
            os.setxattr(descriptor, _LABEL, attributes[_LABEL])
        except PermissionError:
            if os.path.exists("/sys/fs/selinux/enforce"):  # without SELinux, a label means nothing, and needs CAP_SYS_ADMIN
                raise
    if attributes.get(_ACL):
        os.setxattr(descriptor, _ACL, attributes[_ACL])
    elif _ACL in attributes and read_attributes(descriptor)[_ACL]:  # the default ACL of its directory would add readers
        os.removexattr(descriptor, _ACL)
    own = read_attributes(descriptor)
    if read_mode(os.fstat(descriptor).st_mode, own) == mode:
        return
    if own[_ACL]:
        header, entries = own[_ACL][:_ACL_HEADER_BYTES], _ACL_ENTRY.iter_unpack(own[_ACL][_ACL_HEADER_BYTES:])
        changed = (_ACL_ENTRY.pack(tag, mode >> 3 & 0o7 if tag == _OWNING_GROUP else allowed, who) for tag, allowed, who in entries)
        os.setxattr(descriptor, _ACL, header + b"".join(changed))
    os.fchmod(descriptor, mode)

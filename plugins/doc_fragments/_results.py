# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Note that this doc fragment is **PRIVATE** to the collection. It can change at any time.

"""The results that a module shares with its info module, documented once."""

from __future__ import annotations


class ModuleDocFragment:
    """Fragments for RETURN."""

    MASTER = r"""
master:
  description: The master, as this server sees it. A task that would change it in check mode returns it as it would be afterwards.
  returned: success
  type: dict
  contains:
    state:
      description: V(active) or V(inactive), for this server.
      type: str
    this_server:
      description: The name of the server on the managed host.
      type: str
    master:
      description: The name of the master. V(none) if there is none.
      type: str
    epoch:
      description: A number that rises with each change of the master.
      type: int
    mastership:
      description: V(active) or V(passive), for this server. V(unconfirmed) if it is the master, but could not confirm this in the database.
      type: str
    managed_by:
      description: Who decides which server is the master, V(operator) or V(cluster).
      type: str
    promotion:
      description: V(automatic) if a standby takes over from a lost master by itself, or else V(manual).
      type: str
    may_become_master:
      description: Whether this server is a standby or the master.
      type: bool
    sentence:
      description: The state of this server in one sentence.
      type: str
"""

    KEYRING = r"""
secret:
  description: The master secret. Only key ids are returned.
  returned: success
  type: dict
  contains:
    state:
      description: V(present), or V(absent) if there is none.
      type: str
    environment_id:
      description: The id of this environment.
      type: str
    current_key_id:
      description: The key id of the current secret. V(none) if there is none, or in check mode if the secret would be generated.
      type: str
    epoch:
      description: A number that rises with each change of the master.
      type: int
    generated_at:
      description: When the current secret was generated.
      type: str
    keyring:
      description: Every key of the keyring, with its key id, its state and its creation time.
      type: list
      elements: dict
    held_key_ids:
      description: The key ids that this server has in memory.
      type: list
      elements: str
    sealed_key_id:
      description: The current key id of the sealed copy on this server's disk.
      type: str
    next_key_id:
      description: The key id of the next secret during a rotation. V(none) if no rotation is being prepared.
      type: str
    backup:
      description: The last verified backup, with its key id, time, place, SHA-256 and kind of protection. V(none) if there is none.
      type: dict
"""

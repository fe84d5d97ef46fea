"""The part of the configuration that decides what this server may do."""

from typing import NamedTuple

from ssod.common.ports import Mandate
from ssod.core.ha.takeover import PromotionPolicy


class NodeSettings(NamedTuple):
    mandate: Mandate
    may_become_master: bool
    encrypt_while_detached: bool = False
    promotion: PromotionPolicy = PromotionPolicy()
    is_development: bool = False

"""The two KV engines, which have the same routes: `kv/APPLICATION` contains one application, and `secret` all applications."""

import re

from ssod.api.handler import Route
from ssod.openbao.app import OpenBaoRoutes

_KV_ENGINE_PATH_PATTERN = re.compile(r"/v1/kv/\{application\}/(\w+)")


class KvEngineRoutes(OpenBaoRoutes):
    """Each route of the engine `kv/APPLICATION` also exists in the engine `secret`."""

    def routes(self) -> list[Route]:
        routes = super().routes()
        in_kv = [each for each in routes if _KV_ENGINE_PATH_PATTERN.match(each.path)]
        in_secret = [each._replace(path=_KV_ENGINE_PATH_PATTERN.sub(r"/v1/secret/\1/{application}", each.path)) for each in in_kv]
        return [*in_kv, *in_secret, *(each for each in routes if each not in in_kv)]

"""Fills the templates with what the servers have answered, or says why that is not possible."""

import hashlib
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass

import msgspec

from ssod.client import Config
from ssod.deliveries.errors import DeliveryError
from ssod.deliveries.follower import Readings
from ssod.deliveries.plan import Delivery
from ssod.deliveries.template import ConfigName

# systemd does not start a unit whose credentials and their names are larger together.
MAX_UNIT_CREDENTIALS_BYTES = 1 << 20


@dataclass(frozen=True, repr=False)
class Offer:
    """A template that is filled with the newest values. `id` changes with their versions, and with the delivery's settings."""

    id: str
    content: bytes
    versions: dict[str, int]
    ranks: dict[str, tuple[int, int]]


class OfferMaker:
    def __init__(self, deliveries: Iterable[Delivery]) -> None:
        """Parse the templates, and note which deliveries use each configuration. Raises DeliveryError."""
        self._deliveries = {each.name: each for each in deliveries}
        self._templates = {name: each.parse_template() for name, each in self._deliveries.items()}
        self.configs_of = {name: each.configs for name, each in self._templates.items()}
        self._credentials = {name for name, each in self._deliveries.items() if each.credential}
        self._users: dict[ConfigName, list[str]] = {}
        for name, configs in self.configs_of.items():
            for config in configs:
                self._users.setdefault(config, []).append(name)
        self.configs = self._users.keys()

    def make_offers(self, readings: Readings, changed: Collection[ConfigName]) -> dict[str, Offer | str]:
        """Return an offer, or why there is none, for each delivery that uses a `changed` configuration.

        It leaves out the deliveries for which no server has answered yet.
        """
        names = {name for config in changed for name in self._users.get(config, ())}
        names |= self._credentials if names & self._credentials else set()  # they share a limit
        offers = {name: offer for name in sorted(names) if (offer := self._make_offer(name, readings))}
        return offers | self._refuse_large_credentials(offers)

    def _make_offer(self, name: str, readings: Readings) -> Offer | str | None:
        own = {config: readings.get(config) for config in self.configs_of[name]}
        if refusal := next((each for each in own.values() if isinstance(each, str)), None):
            return refusal
        configs = {config: each for config, each in own.items() if isinstance(each, Config)}
        if len(configs) < len(own):
            return None
        template, values = self._templates[name], {config: each.properties for config, each in configs.items()}
        try:
            content = template.render(values)
        except DeliveryError as error:
            return str(error)
        # A restore uses the number of a version again, but not its time.
        origin = (self._deliveries[name], [(each.version, each.updated_at) for each in configs.values()])
        return Offer(
            id=hashlib.sha256(msgspec.json.encode(origin)).hexdigest()[:16],
            content=content,
            versions={str(config): each.version for config, each in configs.items()},
            ranks={str(config): each.rank for config, each in configs.items() if each.rank is not None},
        )

    def _refuse_large_credentials(self, offers: Mapping[str, Offer | str]) -> dict[str, str]:
        """Return a refusal for each credential that takes its unit over systemd's size limit.

        An instance also loads the credentials of its template.
        """
        sizes = {
            each: len(each.credential) + len(offer.content)
            for name, offer in offers.items()
            if (each := self._deliveries[name]).credential and isinstance(offer, Offer)
        }
        refusals = {}
        for unit in {each.unit for each in sizes}:
            prefix, at, rest = unit.partition("@")
            units, total = (unit, prefix + at + rest[rest.rfind(".") :]), 0
            for each in sorted((each for each in sizes if each.unit in units), key=sizes.__getitem__):
                total += sizes[each]
                if total > MAX_UNIT_CREDENTIALS_BYTES:
                    refusals[each.name] = (
                        f"with {sizes[each]:,} bytes, the credential is so large that systemd would not start {unit}."
                        " Next: deliver it as a file"
                    )
        return refusals

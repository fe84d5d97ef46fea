"""`ssoctl check`: checks whether a configuration file is valid, and lists its problems."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Annotated

from ssod.cli.common.errors import UsageError
from ssod.cli.common.files import unreadable_file_error
from ssod.cli.common.options import path_argument
from ssod.cli.common.output import echo, warn
from ssod.cli.common.principals import warn_of_unknown_principals

if TYPE_CHECKING:
    from ssod.config import Config

DEFAULT_CONFIG_PATH = Path("/etc/ssod/ssod.toml")


def check(
    file: Annotated[Path, path_argument("The configuration file.", metavar="FILE")] = DEFAULT_CONFIG_PATH,
) -> None:
    """Check a configuration file of ssod.

    Lists its problems, but no secret. Exit code 0 or 2.
    """
    from ssod.config import find_config_warnings

    config = load_config(file)
    for mistake in find_config_warnings(config):
        warn(mistake)
    access = config.access
    warn_of_unknown_principals([*access.sso_administrators, *access.sso_affiliate_administrators, *access.sso_auditors])
    echo(f"{file} is valid")


def load_config(file: Path) -> Config:
    """Read the file in the same way as the daemon, so that a valid file also starts there."""
    from ssod.config import read_config_file as load_configuration
    from ssod.errors import ConfigurationRefused

    try:
        return load_configuration(file)
    except ConfigurationRefused as refusal:
        raise UsageError(
            f"{file} is refused",
            conditions=refusal.conditions,
            next_step="docs/reference/configuration.md describes every key; the command had no effect",
        ) from None
    except OSError as error:
        raise unreadable_file_error(file, error) from None

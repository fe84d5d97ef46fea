"""Finds placeholders in values, such as `$(Password)`, which a deployment tool should have replaced."""

import re

_NAME_PATTERN = r"[^\W\d][\w .:-]{0,127}"
# MSBuild and Azure Pipelines write $(Name), BTDF writes ${Name}, and Octopus writes #{Name}. The other forms count only as a whole
# value, because they also occur in ordinary text.
_DEPLOY_PLACEHOLDER_PATTERN = re.compile(
    rf"\$\({_NAME_PATTERN}\)|[$#]\{{{_NAME_PATTERN}\}}|\A__{_NAME_PATTERN}__\Z|\A\{{\{{ *{_NAME_PATTERN}\}}\}}\Z"
)


def find_placeholder_problem(subject: str, value: str) -> str | None:
    """Why the value needs a decision, or None. A match in the middle of a word is not quoted: it may be a part of a password."""
    matches = list(_DEPLOY_PLACEHOLDER_PATTERN.finditer(value))
    if not matches:
        return None
    quotable = dict.fromkeys(
        each[0] for each in matches if not (value[: each.start()][-1:].isalnum() or value[each.end() :][:1].isalnum())
    )
    description = f"the placeholder {', '.join(quotable)}" if quotable else "what looks like a placeholder"
    return f"{subject} has {description}: write the real value into the file, or add --accept-placeholders to store it as it is"

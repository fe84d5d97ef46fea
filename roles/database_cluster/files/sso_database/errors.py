"""What can go wrong. The text of each error is for the operator.

Failure         a step has failed
  Timeout       it took too long
  Refusal       the step could lose acknowledged writes
    TooFew      too few members have answered to rule that out
  NeedsNewCopy  this member's copy cannot follow the primary
"""


class Failure(Exception):
    pass


class Timeout(Failure):
    pass


class Refusal(Failure):
    pass


class TooFew(Refusal):
    pass


class NeedsNewCopy(Failure):
    pass

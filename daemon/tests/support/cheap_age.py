"""An age file with a passphrase and the work factor 4. Its content is `a keyring`.

age refuses a file if it estimates that opening it takes too long. On a busy machine, this can happen to a file with the usual work
factor, but not to this one.
"""

from __future__ import annotations

import base64

PASSPHRASE_OF_FILE = "correct horse 42"
ENCRYPTED_FILE = base64.b64decode(
    "YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IHNjcnlwdCBEbUk5RTRYTUkrQWJuS051akp1cmNnIDQKVHdjT2ZDWE1z"
    "eDJZNWFyNDRzd3NEaXZHR2p3VVdPS21uV2FwZmpGdi96awotLS0gUmQ1cTNLY2RMOUYzdEpaSlhWWkdZOU05Rlp0"
    "WmF1WHdKUGFPYm11WUFzMAosOx5Ck23IdSr5PLGcTe3YJ6siLPPHIUykqybQrDg3Tuh7RTy4Pn1B8A=="
)

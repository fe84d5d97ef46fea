"""The connection of a transaction, together with the signer of its rows."""

from sqlalchemy import Connection, Engine

from ssod.db.signing.signer import RowSigner


class SigningConnection(Connection):
    """A function that checks, signs or decrypts rows takes this. One that only runs SQL takes a plain `Connection`."""

    def __init__(self, engine: Engine, signer: RowSigner) -> None:
        super().__init__(engine)
        self.signer = signer

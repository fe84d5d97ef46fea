"""The state of this server, and the files on its disk that keep its keyring and ledger."""

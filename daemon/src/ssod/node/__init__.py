"""The state of this server, the files on its disk that keep its keyring and ledger, and its client for other servers."""

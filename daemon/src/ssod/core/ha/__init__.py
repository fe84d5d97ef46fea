"""Decides who is the master: the state machine, the lease, takeovers and rollbacks."""

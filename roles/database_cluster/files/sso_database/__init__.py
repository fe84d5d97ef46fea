"""Runs one member of the database cluster for Pacemaker. docs/internals/adr/0024-a-timeline-is-used-once.md explains the election."""

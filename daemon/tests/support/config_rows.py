"""Stores configurations whose envelopes a test has made up."""

from ssod.applications.config_repository import ConfigRepository
from ssod.core.history import UNKNOWN_AUTHOR
from ssod.db.entry_writer import EntryWrite, WriteContext, WriteOptions, WrittenEntry
from ssod.db.records import ConfigRecord


def put_config(configs: ConfigRepository, record: ConfigRecord, key_id: bytes, options: WriteOptions) -> WrittenEntry:
    context = WriteContext(key_id, UNKNOWN_AUTHOR, record.updated_at)
    write = EntryWrite(
        application=record.application, name=record.name, envelopes=record.envelopes, options=options, context=context
    )
    return configs.put_configs([write])[0]

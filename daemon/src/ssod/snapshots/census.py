"""Reads the rows for a census (core/snapshot_loss.py), with little memory."""

from itertools import groupby
from operator import itemgetter

from sqlalchemy import Connection, select, text

from ssod.core.crypto.signature import count_signed_values
from ssod.core.snapshot_loss import Census, CensusTaker
from ssod.db import schema as t
from ssod.db.applications import DELETING_FIELD_PREFIX

_BATCH_ROWS = 5000
# The records of grants do not count, because they expire (db/grant_writer.py).
_FACTS_SQL = """
SELECT * FROM (
    SELECT application, kind, name, action, version, 0 AS signature_bytes FROM history
      WHERE kind != 'application' OR name = application
    UNION ALL SELECT name, 'application', name, 'entry', version, 0 FROM application
    UNION ALL SELECT application, 'config', name, 'entry', version, length(signature) FROM config
    UNION ALL SELECT application, 'config', name, 'value', 0, 0 FROM config_value
    UNION ALL SELECT application, 'mapping', principal, 'entry', version, length(signature) FROM mapping
    UNION ALL SELECT application, 'mapping', principal, 'value', 0, 0 FROM mapping_value
) AS facts ORDER BY application {0}, kind {0}, name {0}
"""


def take_census(connection: Connection) -> Census:
    # While ssod removes a field in batches, values go without a new version of the application.
    deleting = {
        name
        for name, fields in connection.execute(select(t.application.c.name, t.application.c.fields))
        if any(field["name"].startswith(DELETING_FIELD_PREFIX) for field in fields)
    }
    # With this collation, PostgreSQL sorts the rows itself, and does not trust an index that may be damaged.
    query = text(_FACTS_SQL.format('COLLATE "C"' if connection.dialect.name == "postgresql" else ""))
    taker = CensusTaker()
    for (application, kind, name), rows in groupby(
        connection.execute(query, execution_options={"yield_per": _BATCH_ROWS}), itemgetter(0, 1, 2)
    ):
        is_deleting = application in deleting
        taker.count(
            application,
            kind,
            name,
            ((row[3], row[4], count_signed_values(row[5]) if row[5] and not is_deleting else 0) for row in rows),
        )
    return taker.finish()

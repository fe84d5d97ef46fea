"""Runs the migrations on the connection that the caller gives. Alembic loads this file."""

from alembic import context

context.configure(connection=context.config.attributes["connection"], transactional_ddl=True)
context.run_migrations()

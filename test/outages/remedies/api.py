"""Stores orders with SQLAlchemy on psycopg2. The broken form has their defaults, and the fixed form the printed settings."""

import os

from sqlalchemy import create_engine, event, text

from service import IS_BROKEN, serve

LIBPQ = dict(connect_timeout=2, tcp_user_timeout=2000, keepalives_idle=1, keepalives_interval=1, options="-c lock_timeout=500")
SETTINGS = {} if IS_BROKEN else dict(pool_pre_ping=True, pool_timeout=2, connect_args=LIBPQ)
engine = create_engine(f"postgresql://postgres@{os.environ['DB_ADDRESS']}/postgres?gssencmode=disable", **SETTINGS)


@event.listens_for(engine, "handle_error")
def discard_read_only(context):
    if not IS_BROKEN and "read-only" in str(context.original_exception):
        context.is_disconnect = True


def run(statement):
    with engine.begin() as connection:
        return list(connection.scalars(text(statement)))


serve({
    "POST /orders": lambda: run("insert into orders (item) values ('tea') returning id"),
    "GET /tools": lambda: run("select name from tools"),
})

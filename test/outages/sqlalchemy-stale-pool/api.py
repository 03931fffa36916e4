"""Lists orders from a pool of SQLAlchemy. The broken form does not test a connection before it uses it."""

from sqlalchemy import create_engine, text

import postgres
from service import IS_BROKEN, serve

engine = create_engine(postgres.URL, isolation_level="AUTOCOMMIT", pool_timeout=2, pool_pre_ping=not IS_BROKEN)


def list_orders():
    with engine.connect() as connection:
        return list(connection.scalars(text("select item from orders")))


serve({"GET /orders": list_orders})

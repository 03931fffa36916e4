"""The address of PostgreSQL, and a timeout for psycopg2, which by itself waits forever for the result of a query."""

import os
import select

import psycopg2
from psycopg2 import extensions

URL = f"postgresql://postgres@{os.environ['DB_ADDRESS']}/postgres?sslmode=disable&gssencmode=disable"
TIMEOUT_MS = 2000


def wait_with_timeout(connection) -> None:
    """psycopg2 calls this to wait for the server, also while it connects. It closes the connection if this raises."""
    while (state := connection.poll()) != extensions.POLL_OK:
        poller = select.poll()
        poller.register(connection.fileno(), select.POLLIN if state == extensions.POLL_READ else select.POLLOUT)
        if not poller.poll(TIMEOUT_MS):
            raise psycopg2.OperationalError("PostgreSQL did not respond in time")


extensions.set_wait_callback(wait_with_timeout)

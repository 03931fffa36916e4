"""Lists orders with psycopg2. The fixed form connects for each request. The broken form keeps a connection, even a closed one."""

from contextlib import contextmanager
from queue import Empty, LifoQueue

import psycopg2

import postgres
from service import IS_BROKEN, serve

# Threads cannot share a connection, so requests that overlap open further ones.
kept = LifoQueue()


@contextmanager
def connect():
    try:
        connection = kept.get_nowait()
    except Empty:
        connection = psycopg2.connect(postgres.URL)
        connection.autocommit = True
    try:
        yield connection
    finally:
        if IS_BROKEN:
            kept.put(connection)
        else:
            connection.close()


def list_orders():
    with connect() as connection, connection.cursor() as cursor:
        cursor.execute("select item from orders")
        return [item for (item,) in cursor]


serve({"GET /orders": list_orders})

"""The job of the Python workers, and the switches that they share."""

import os
import threading
import time

import psycopg2
from postgres import URL
from service import IS_BROKEN

IS_WORKER = os.environ["ROLE"] == "worker"
local = threading.local()


def has_bug(report: str) -> bool:
    return IS_BROKEN and os.environ["REPORT"] == report


def execute(statement: str, value) -> list:
    if not hasattr(local, "connection") or local.connection.closed:
        local.connection = psycopg2.connect(URL)
    with local.connection, local.connection.cursor() as cursor:
        cursor.execute(statement, [value])
        return cursor.fetchall() if cursor.description else []


def store_receipt(order: str, seconds: float, is_unique: bool = True) -> None:
    time.sleep(seconds)
    execute("insert into unique_receipts values (%s) on conflict do nothing" if is_unique else "insert into receipts values (%s)", order)

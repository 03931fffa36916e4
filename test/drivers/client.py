"""Usage: python client.py DRIVER PORT [shell]. drivers.long.test.ts says what every client does."""

import asyncio
import sys
from contextlib import suppress

import asyncpg
import psycopg
import pymysql
import redis

ADDRESS = {"host": "127.0.0.1", "port": int(sys.argv[2])}


def use_db_api(db):
    cursor = db.cursor()
    for number in range(1, 21):
        cursor.execute("SELECT id AS case_one FROM items WHERE id = %s", [number])
    # pg_stat_statements does not count a statement whose portal is still open when its transaction fails.
    db.commit()
    with suppress(db.Error):
        cursor.execute("SELECT case_error FROM items")
    db.rollback()
    cursor.executemany("UPDATE items case_write SET note = %s WHERE id = 1", [["it's secret"]] * 8)
    db.commit()
    cursor.execute("SELECT note AS case_all FROM items")
    db.close()


async def use_asyncpg():
    db = await asyncpg.connect(user="postgres", **ADDRESS)
    for number in range(1, 21):
        await db.fetchrow("SELECT id AS case_one FROM items WHERE id = $1", number)
    with suppress(asyncpg.PostgresError):
        await db.fetch("SELECT case_error FROM items")
    async with db.transaction():
        await db.executemany("UPDATE items case_write SET note = $1 WHERE id = 1", [["secret"]] * 8)
        async for _ in db.cursor("SELECT id AS case_cursor FROM items LIMIT 120"):
            pass
    await db.execute("CREATE TEMPORARY TABLE copies (note text)")
    await db.copy_records_to_table("copies", records=[["secret"]] * 100)
    await db.fetch("SELECT note AS case_all FROM items")
    await db.close()


def use_redis():
    client = redis.Redis(**ADDRESS)
    for number in range(20):
        client.get(f"one:{number}")
    client.pipeline().set("write:secret", "secret").execute()
    with suppress(redis.ResponseError):
        client.incr("write:secret")
    client.lrange("all:items", 0, -1)


def open_shell(driver):
    if driver == "redis-py":
        client = redis.Redis(single_connection_client=True, **ADDRESS)
        return lambda line, _: client.execute_command(*line.split())
    if driver == "asyncpg":
        wait = asyncio.new_event_loop().run_until_complete
        db = wait(asyncpg.connect(user="postgres", **ADDRESS))
        return lambda line, values: wait(db.execute(line.replace("?", "$1"), *values))
    if driver == "psycopg":
        db = psycopg.connect(user="postgres", autocommit=True, **ADDRESS)
    else:
        db = pymysql.connect(user="root", database="shop", autocommit=True, **ADDRESS)
    return lambda line, values: db.cursor().execute(line.replace("?", "%s"), values)


if sys.argv[3:] == ["shell"]:
    run = open_shell(sys.argv[1])
    for line in sys.stdin:
        try:
            run(line.strip(), [1] * line.count("?"))
            print("ok", flush=True)
        except Exception as error:
            print(type(error).__name__, repr(str(error)), flush=True)
    sys.exit()

{
    "psycopg": lambda: use_db_api(psycopg.connect(user="postgres", **ADDRESS)),
    "asyncpg": lambda: asyncio.run(use_asyncpg()),
    "pymysql": lambda: use_db_api(pymysql.connect(user="root", database="shop", **ADDRESS)),
    "redis-py": use_redis,
}[sys.argv[1]]()

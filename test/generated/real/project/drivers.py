"""Connects to a database with its usual Python driver.

Each loader imports its driver, and returns a function that connects. That function returns `send`, and the statements that the
driver has sent by itself.
"""


def load_postgresql():
    import psycopg

    def connect(host, port):
        return make_sender(psycopg.connect(host=host, port=port, user="postgres", autocommit=True)), []

    return connect


def load_mysql():
    import pymysql

    def connect(host, port):
        client = pymysql.connect(host=host, port=port, user="root", database="shop", autocommit=True, defer_connect=True)
        return make_sender(client), [text for _, text in record_handshake(client, "_execute_command")]

    return connect


def load_redis():
    import redis

    # The driver would read its version from the disk for each connection.
    version = redis.utils.get_lib_version()

    def connect(host, port):
        client = redis.Connection(host=host, port=port, decode_responses=True, lib_version=version)

        def send(text):
            client.send_command(*text.split(" "))
            return client.read_response()

        return send, [" ".join(map(str, args)) for args in record_handshake(client, "send_command")]

    return connect


def make_sender(client):
    def send(text):
        with client.cursor() as cursor:
            cursor.execute(text)
            return cursor.fetchall() if cursor.description else []

    return send


def record_handshake(client, method):
    """Connects, and returns the arguments of each call of `method` meanwhile."""
    calls = []
    original = getattr(client, method)

    def spy(*args, **options):
        calls.append(args)
        return original(*args, **options)

    setattr(client, method, spy)
    client.connect()
    delattr(client, method)
    return calls


LOADERS = {"postgresql": load_postgresql, "mysql": load_mysql, "redis": load_redis}

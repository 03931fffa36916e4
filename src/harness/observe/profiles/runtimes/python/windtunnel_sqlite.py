"""Logs the statements of the module sqlite3: see ../../../sqlite/statement-log.ts.

The module's connections and cursors are replaced by subclasses. SQLite's own trace is not used: a connection has only one, which
belongs to the application, and it tells no rows. No statement runs on a connection of the application.
"""

from __future__ import annotations

import os
import sys
import time
from posix import O_APPEND, O_CREAT, O_WRONLY, close, fchmod, getpid, getppid, write
from posix import open as open_file

import windtunnel_sampler

OTHER_DRIVERS = {"apsw", "libsql", "libsql_experimental", "pysqlcipher3", "pysqlite3", "sqlcipher3", "sqlean"}
MAX_TEXTS = 2_000
MAX_TEXT_CHARACTERS = 100_000
MAX_LOG_BYTES = 256 << 20
SCHEMA_QUERY = "SELECT CAST(sql AS BLOB) FROM sqlite_master WHERE sql IS NOT NULL AND type <> 'trigger'"


def create_clock():
    """Libraries that freeze time for tests replace the clocks in modules, but not those in closures."""
    monotonic = time.monotonic
    offset = max(time.time() - monotonic() for _ in range(100))
    return lambda: (monotonic() + offset) * 1000


def quote(text: str) -> str:
    from _json import encode_basestring_ascii

    return encode_basestring_ascii(text)


def to_field(number: int | None) -> str:
    return "null" if number is None else str(number)


now_ms = create_clock()


class Log:
    """The log of one process. It needs no lock, because each line is one write, and an id is shared only after its line."""

    def __init__(self) -> None:
        self.reset()
        os.register_at_fork(after_in_child=self.reset)

    def reset(self) -> None:
        self.path = os.path.join(windtunnel_sampler.FOLDER, "%d-%d-%d.python.sql" % (getpid(), getppid(), now_ms()))
        self.next_id = iter(range(1, sys.maxsize)).__next__
        self.texts: dict[str, int] = {}
        self.last_schema: tuple = (None, None)
        self.bytes = 0

    def add(self, line: str) -> None:
        if self.bytes > MAX_LOG_BYTES:
            return
        is_first = self.bytes == 0
        self.bytes += len(line)
        if self.bytes > MAX_LOG_BYTES:
            line = '["full"]'
        try:
            # The file is not kept open, because a daemon closes all descriptors and then reuses their numbers.
            file = open_file(self.path, O_WRONLY | O_APPEND | O_CREAT, 0o644)
            try:
                if is_first:
                    fchmod(file, 0o644)
                write(file, (line + "\n").encode())
            finally:
                close(file)
        except OSError:
            pass

    def find_text(self, text: str, read_schema) -> int:
        """`read_schema` is None for a statement that has failed."""
        found = self.texts.get(text)
        if found is not None:
            return found
        words = text[:MAX_TEXT_CHARACTERS].lower().split()
        changes_schema = any(word in words for word in ("create", "drop", "alter"))
        if changes_schema or len(self.texts) >= MAX_TEXTS:
            self.texts = {}
        uses_table = any(word in words for word in ("from", "into", "update")) and "sqlite_master" not in words
        schema = read_schema() if read_schema is not None and uses_table and not changes_schema else None
        number = self.next_id()
        self.add('["text",%d,%s,%s]' % (number, quote(text[:MAX_TEXT_CHARACTERS]), to_field(schema)))
        if read_schema is not None and not changes_schema and len(text) <= MAX_TEXT_CHARACTERS:
            self.texts[text] = number
        return number

    def find_schema(self, definitions: list[str]) -> int:
        last, number = self.last_schema
        if definitions != last:
            number = self.next_id()
            self.add('["schema",%d,[%s]]' % (number, ",".join(map(quote, definitions))))
            self.last_schema = (definitions, number)
        return number


log = Log()


def locate(database) -> tuple[str | None, str | None]:
    """Returns the path of a file, or the name of a database in memory. Source: "Uniform Resource Identifiers" in SQLite's manual."""
    name, options = os.fsdecode(database), ""
    if name.startswith("file:"):
        from urllib.parse import unquote, urlsplit

        parts = urlsplit(name)
        name, options = unquote(parts.path), parts.query
    if name in ("", ":memory:") or "mode=memory" in options or "vfs=memdb" in options:
        return None, name if "cache=shared" in options or "vfs=memdb" in options else ""
    return os.path.realpath(name), None


def with_limits(text: str, values) -> str:
    """Writes the number of each LIMIT in the place of its placeholder."""
    if not values or "limit" not in text.lower():
        return text
    import re

    position = 0

    def replace(match) -> str:
        nonlocal position
        mark = match.group()
        if mark[0] == "'":
            return mark
        position += mark == "?"
        is_limit = re.search(r"(?i)\blimit\s+(\S+\s*,\s*)?$", text[max(0, match.start() - 40) : match.start()])
        if not is_limit or text[match.end() :].lstrip().startswith(","):
            return mark
        value = values[int(mark[1:] or position) - 1] if mark[0] == "?" else values[mark[1:]]
        return str(value) if re.fullmatch(r"-?\d+", str(value)) else mark

    try:
        return re.sub(r"'[^']*'|\?\d*|[:@$]\w+", replace, text)
    except (LookupError, TypeError):
        return text


class OpenRows:
    """A statement whose rows the application still fetches."""

    def __init__(self, number: int, ms: float) -> None:
        self.path = log.path
        self.number = number
        self.ms = ms
        self.rows = 0
        self.logged_rows = 0

    def add(self, rows: int, ms: float, is_open: bool) -> None:
        self.rows += rows
        self.ms += ms
        # A line for each row would cost more than the row. A cursor that is left open has at least half of its rows logged.
        if (not is_open or self.rows >= 2 * self.logged_rows) and self.path == log.path:
            self.logged_rows = self.rows
            log.add('["rows",%d,%.4f,%d,%d]' % (self.number, self.ms, self.rows, is_open))


def replace_classes(driver) -> None:
    BaseConnection, BaseCursor, base_connect = driver.Connection, driver.Cursor, driver.connect

    def read_schema(connection) -> int | None:
        """With a write-ahead log, a reader blocks nobody. Without one, its lock could fail a writer's commit, so it takes none."""
        path, _ = connection._windtunnel_place
        if path is None:
            return log.find_schema([])
        escaped = path.replace("%", "%25").replace("?", "%3f").replace("#", "%23")
        option = "mode=ro" if os.path.exists(path + "-wal") else "mode=ro&immutable=1"
        try:
            own = base_connect("file:%s?%s" % (escaped, option), timeout=0, uri=True)
            try:
                return log.find_schema([sql.decode(errors="replace") for (sql,) in own.execute(SCHEMA_QUERY).fetchall()])
            finally:
                own.close()
        except driver.Error:
            return None

    def announce(connection) -> None:
        """A process that was forked has a log of its own, which must learn of the connections that it has inherited."""
        if connection._windtunnel_log != log.path:
            connection._windtunnel_log = log.path
            _, memory_name = connection._windtunnel_place
            log.add('["connection",%d,%s,0]' % (id(connection), "null" if memory_name is None else quote(memory_name)))

    def record(connection, text: str, start_ms: float, error: BaseException | None, cursor=None) -> OpenRows | None:
        ms = now_ms() - start_ms
        try:
            announce(connection)
            has_rows = error is None and cursor is not None and cursor.description is not None
            changed = cursor.rowcount if error is None and cursor is not None and not has_rows else -1
            code = "null" if error is None else quote(getattr(error, "sqlite_errorname", None) or type(error).__name__)
            text_id = log.find_text(text, None if error is not None else lambda: read_schema(connection))
            number = log.next_id()
            fields = (number, text_id, id(connection), start_ms, ms, connection.in_transaction, code)
            log.add('["run",%d,%d,%d,%.4f,%.4f,%d,%s,' % fields + "%s,%s,%d]" % (
                "0" if has_rows else "null",
                to_field(changed if changed >= 0 else None),
                has_rows,
            ))
            windtunnel_sampler.note_statement(start_ms, start_ms + ms)
            return OpenRows(number, ms) if has_rows else None
        except Exception:
            # The call has failed before it reached SQLite, as on a closed connection.
            return None

    def end_rows(cursor) -> None:
        rows, cursor._windtunnel_rows = cursor._windtunnel_rows, None
        if rows is not None:
            rows.add(0, 0, False)

    def add_rows(cursor, count: int, start_ms: float, is_open: bool) -> None:
        rows = cursor._windtunnel_rows
        if rows is not None:
            rows.add(count, now_ms() - start_ms, is_open)
        if not is_open:
            cursor._windtunnel_rows = None

    def wrap_execute(method, is_script: bool = False):
        def execute(self, *args, **keywords):
            end_rows(self)
            start_ms = now_ms()
            try:
                result = method(self, *args, **keywords)
            except driver.Error as error:
                record(self.connection, args[0], start_ms, error)
                raise
            # Other kinds of parameters could run code of the application when they are read.
            text = with_limits(args[0], args[1]) if len(args) > 1 and type(args[1]) in (tuple, list, dict) else args[0]
            # A script leaves the cursor's description and count as they were.
            self._windtunnel_rows = record(self.connection, text, start_ms, None, None if is_script else self)
            return result

        return execute

    def end_transaction(connection, text: str, end):
        try:
            was_open = connection.in_transaction
        except driver.Error:
            was_open = False
        start_ms = now_ms()
        try:
            result = end()
        except driver.Error as error:
            if was_open:
                record(connection, text, start_ms, error)
            raise
        if was_open:
            record(connection, text, start_ms, None)
        return result

    class Cursor(BaseCursor):
        _windtunnel_rows = None
        execute = wrap_execute(BaseCursor.execute)
        executemany = wrap_execute(BaseCursor.executemany)
        executescript = wrap_execute(BaseCursor.executescript, is_script=True)

        def __next__(self):
            start_ms = now_ms()
            try:
                row = BaseCursor.__next__(self)
            except StopIteration:
                add_rows(self, 0, start_ms, False)
                raise
            add_rows(self, 1, start_ms, True)
            return row

        def fetchone(self):
            start_ms = now_ms()
            row = BaseCursor.fetchone(self)
            add_rows(self, int(row is not None), start_ms, row is not None)
            return row

        def fetchmany(self, *args, **keywords):
            start_ms = now_ms()
            rows = BaseCursor.fetchmany(self, *args, **keywords)
            add_rows(self, len(rows), start_ms, len(rows) > 0)
            return rows

        def fetchall(self):
            start_ms = now_ms()
            rows = BaseCursor.fetchall(self)
            add_rows(self, len(rows), start_ms, False)
            return rows

        def close(self):
            end_rows(self)
            return BaseCursor.close(self)

        def __del__(self):
            try:
                end_rows(self)
            except Exception:
                # The interpreter is shutting down.
                pass

    def open_cursor(connection):
        # Since Python 3.11, the shortcuts of a connection do not call a subclass's method `cursor`.
        return connection.cursor() if sys.version_info < (3, 11) else BaseConnection.cursor(connection, Cursor)

    class Connection(BaseConnection):
        _windtunnel_log = None
        _windtunnel_place = (None, "")

        def __init__(self, *args, **keywords):
            BaseConnection.__init__(self, *args, **keywords)
            try:
                self._windtunnel_place = locate(args[0] if args else keywords["database"])
            except (OSError, ValueError):
                pass

        def cursor(self, factory=Cursor):
            return BaseConnection.cursor(self, factory)

        def execute(self, *args):
            return open_cursor(self).execute(*args)

        def executemany(self, *args):
            return open_cursor(self).executemany(*args)

        def executescript(self, *args):
            return open_cursor(self).executescript(*args)

        def commit(self):
            return end_transaction(self, "COMMIT", lambda: BaseConnection.commit(self))

        def rollback(self):
            return end_transaction(self, "ROLLBACK", lambda: BaseConnection.rollback(self))

        def __exit__(self, kind, *rest):
            text = "COMMIT" if kind is None else "ROLLBACK"
            return end_transaction(self, text, lambda: BaseConnection.__exit__(self, kind, *rest))

    class Connect:
        """Like a built-in function, an instance does not become a method if a class stores it."""

        def __init__(self) -> None:
            self.__name__ = self.__qualname__ = "connect"

        def __call__(self, *args, **keywords):
            # The factory is the sixth parameter.
            if len(args) < 6:
                keywords.setdefault("factory", Connection)
            return base_connect(*args, **keywords)

    for each in (Connection, Cursor):
        each.__module__, each.__qualname__ = "sqlite3", each.__name__
    driver.Connection, driver.Cursor, driver.connect = Connection, Cursor, Connect()


class ImportWatch:
    """Finds no module, but acts before a driver is imported. So a process without SQLite loads nothing of it."""

    has_replaced = False

    def find_spec(self, name: str, path=None, target=None) -> None:
        if name == "sqlite3.dbapi2" and not self.has_replaced:
            self.has_replaced = True
            replace_classes(__import__("_sqlite3"))
        # Only a package that is installed imports a module of its own.
        elif name.partition(".")[0] in OTHER_DRIVERS and ("." in name or self.is_installed(name)):
            log.add('["driver",%s]' % quote(name.partition(".")[0]))

    def is_installed(self, name: str) -> bool:
        return any(each is not self and hasattr(each, "find_spec") and each.find_spec(name, None) for each in sys.meta_path)


def start() -> None:
    sys.meta_path.insert(0, ImportWatch())

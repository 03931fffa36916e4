"""Carries out the work of a request, a job or a timer, as interpreter.ts does."""

import http.client
import json
import mmap
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from multiprocessing import Lock
from pathlib import Path

from drivers import LOADERS

PROGRAM = json.loads(Path(__file__).with_name("program.json").read_text())
EVENTS = os.open(os.environ["EVENTS"], os.O_WRONLY | os.O_APPEND | os.O_CREAT)


def record(event, **fields):
    os.write(EVENTS, json.dumps({"event": event, **fields}, separators=(",", ":")).encode() + b"\n")


def now_ms():
    return time.monotonic() * 1000


class SharedState:
    """A dictionary that all threads and forks of a service share."""

    def __init__(self):
        self.lock = Lock()
        self.memory = mmap.mmap(-1, 1 << 16)
        self.memory.write(b"{}\n")

    @contextmanager
    def edit(self):
        with self.lock:
            self.memory.seek(0)
            values = json.loads(self.memory.readline())
            yield values
            self.memory.seek(0)
            self.memory.write(json.dumps(values).encode() + b"\n")


class Pool:
    """Idle connections by process, because a fork must neither use nor close those of its parent."""

    def __init__(self, database, address):
        host, port = address.split(":")
        connect = LOADERS[database]()
        self.connect = lambda: connect(host, int(port))
        self.idle = {os.getpid(): [self.connect()[0]]}

    @contextmanager
    def lend(self):
        idle = self.idle.setdefault(os.getpid(), [])
        try:
            send, handshake = idle.pop(), []
        except IndexError:
            send, handshake = self.connect()
        yield send, handshake
        idle.append(send)


CACHE = SharedState()


def holds(when, number):
    if when is None:
        return True
    if when["kind"] == "some-inputs":
        return number % when["every"] == 0
    if when["kind"] == "other-inputs":
        return number % when["every"] != 0
    if when["kind"] == "at-first":
        return number <= when["requests"]
    with CACHE.edit() as expiries:
        is_miss = now_ms() >= expiries.get(when["key"], 0)
        if is_miss:
            expiries[when["key"]] = now_ms() + when["lifetimeMs"]
    return is_miss


def compute(ms):
    end = time.thread_time() + ms / 1000
    while time.thread_time() < end:
        sum(range(2000))


def fetch_json(address, path, headers):
    connection = http.client.HTTPConnection(address)
    try:
        connection.request("GET", path, headers=headers)
        return json.load(connection.getresponse())
    finally:
        connection.close()


class Interpreter:
    def __init__(self, task, db):
        self.task = task
        self.db = db
        self.usage = {"statements": 0, "rows": 0, "calls": 0, "cpuMs": 0, "spentMs": {}}
        self.lock = threading.Lock()

    def perform(self, work):
        for step in work:
            if not holds(step.get("when"), self.task["number"]):
                continue
            if step["kind"] == "statements":
                self.send_all(self.db, step["statements"], step["times"])
            elif step["kind"] == "compute":
                compute(step["ms"])
                self.usage["cpuMs"] += step["ms"]
            elif step["kind"] == "wait":
                time.sleep(step["ms"] / 1000)
            elif step["atOnce"]:
                with ThreadPoolExecutor() as threads:
                    list(threads.map(self.call, step["endpoints"]))
            else:
                for endpoint in step["endpoints"]:
                    self.call(endpoint)
        return self.usage

    def send_all(self, pool, statements, times):
        with pool.lend() as (send, handshake):
            for text in handshake:
                record("sent", task=self.task, text=text, role="handshake")
                self.usage["statements"] += 1
            for turn in range(times):
                for statement in statements:
                    self.send_one(send, statement, turn)

    def send_one(self, send, statement, turn):
        text = statement["text"].replace("{id}", self.task["id"]).replace("{i}", str(turn % 10))
        record("sent", task=self.task, **{**statement, "text": text})
        start_ms = now_ms()
        rows = send(text)
        if statement["role"] != "control":
            self.usage["statements"] += 1
        if statement["role"] == "read":
            self.usage["rows"] += len(rows)
        if "table" in statement:
            self.spend(statement["table"], now_ms() - start_ms)

    def call(self, endpoint):
        start_ms = now_ms()
        address = json.loads(os.environ["CALLEES"])[endpoint["service"]]
        inner = fetch_json(address, endpoint["path"], {"x-task": json.dumps(self.task)})
        with self.lock:
            self.usage["statements"] += inner["statements"]
            self.usage["rows"] += inner["rows"]
            self.usage["calls"] += inner["calls"] + 1
            self.spend(endpoint["path"], now_ms() - start_ms)
            for key, ms in inner["spentMs"].items():
                self.spend(key, ms)

    def spend(self, key, ms):
        self.usage["spentMs"][key] = self.usage["spentMs"].get(key, 0) + ms

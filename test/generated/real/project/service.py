"""Plays one service of program.json in Python, with a thread or a fork for each request. service.js does the same in Node.

Usage: python service.py api|callee|worker|scheduler|mailer
"""

import json
import os
import signal
import socketserver
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from interpreter import PROGRAM, Interpreter, Pool, SharedState, fetch_json, now_ms, record

DB = Pool(PROGRAM["database"], os.environ["DB"]) if "DB" in os.environ else None
QUEUE = Pool("redis", os.environ["QUEUE"]) if "QUEUE" in os.environ else None
COUNTS = SharedState()


def make_task(kind, route, number):
    task_id = f"{route}-{number}"
    return {"kind": kind, "route": route, "number": number, "id": task_id, "attempt": f"{kind} {task_id} {os.getpid()}"}


def make_next_task(kind, route):
    with COUNTS.edit() as counts:
        counts[route] = counts.get(route, 0) + 1
    return make_task(kind, route, counts[route])


def run_task(work, task, queues_job=False):
    start_ms = now_ms()
    interpreter = Interpreter(task, DB)
    interpreter.perform(work)
    if queues_job:
        interpreter.send_all(QUEUE, [{"text": "LPUSH jobs {id}", "role": "queue"}], 1)
    record("ended", task=task, usage=interpreter.usage, ms=now_ms() - start_ms)


def run_timer(index):
    run_task(PROGRAM["timers"][index]["work"], make_next_task("timer", f"timer{index}"))


def start_timers(place, fire):
    def repeat(index, period_ms):
        start_ms = now_ms()
        while True:
            time.sleep((period_ms - (now_ms() - start_ms) % period_ms) / 1000)
            fire(index)

    for index, timer in enumerate(PROGRAM["timers"]):
        if timer["in"] == place:
            threading.Thread(target=repeat, args=(index, timer["periodMs"])).start()


def listen(respond):
    """`respond` returns the body, or None for an unknown route. HTTP/1.0 gives each request a connection of its own."""

    class Handler(BaseHTTPRequestHandler):
        wbufsize = -1

        def do_GET(self):
            body = respond(self)
            content = json.dumps(body or {}, separators=(",", ":")).encode()
            self.send_response_only(404 if body is None else 200)
            self.send_header("content-type", "application/json")
            self.send_header("content-length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        do_POST = do_GET

    class Server(socketserver.ForkingTCPServer if PROGRAM["runtime"] == "python-forks" else socketserver.ThreadingTCPServer):
        allow_reuse_address = True
        request_queue_size = 128

    return Server((os.environ["HOST"], int(os.environ["PORT"])), Handler)


def find_route(url, operation):
    for route in PROGRAM["routes"]:
        prefix, has_value, _ = route["url"].partition("{")
        if (url.startswith(prefix) if has_value else url == prefix) and route.get("operation") == operation:
            return route
    return None


def run_api():
    def respond(request):
        body = json.loads(request.rfile.read(int(request.headers.get("content-length", 0))) or "{}")
        if "x-timer" in request.headers:
            run_timer(int(request.headers["x-timer"]))
            return {}
        route = find_route(request.path, body.get("operationName"))
        if route is None:
            return None
        run_task(route["work"], make_next_task("request", route["key"]), "job" in route)
        items = [{"id": 7}, {"id": 8}]
        return {"items": items} if route["isWrapped"] else items

    record("started", side=PROGRAM["side"], writtenTables=PROGRAM["writtenTables"])
    server = listen(respond)
    start_timers("api", run_timer)
    start_timers("health-check", lambda index: fetch_json(f"127.0.0.1:{os.environ['PORT']}", "/healthz", {"x-timer": index}))
    server.serve_forever()


def run_callee():
    def respond(request):
        endpoint = next((each for each in PROGRAM["endpoints"] if each["path"] == request.path), None)
        return endpoint and Interpreter(json.loads(request.headers["x-task"]), DB).perform(endpoint["work"])

    listen(respond).serve_forever()


def run_worker():
    def tell_queue(text):
        with QUEUE.lend() as (send, _):
            return send(text)

    def run_job(job_id):
        key, number = job_id.split("-")
        if PROGRAM["acknowledgesFirst"]:
            tell_queue(f"LREM taken 1 {job_id}")
        run_task(next(route["job"] for route in PROGRAM["routes"] if route["key"] == key), make_task("job", key, int(number)))
        if not PROGRAM["acknowledgesFirst"]:
            tell_queue(f"LREM taken 1 {job_id}")

    blocking, _ = QUEUE.connect()
    while tell_queue("RPOPLPUSH taken jobs") is not None:
        pass
    while True:
        job_id = blocking("BRPOPLPUSH jobs taken 1")
        if job_id is not None:
            threading.Thread(target=run_job, args=(job_id,)).start()


def run_scheduler():
    start_timers("scheduler", run_timer)
    threading.Event().wait()


def run_mailer():
    while Path(os.environ["EVENTS"]).read_text().count('"ended","task":{"kind":"request"') < PROGRAM["crashAfterRequests"]:
        time.sleep(0.05)
    record("crashed")
    sys.exit(1)


ROLES = {"api": run_api, "callee": run_callee, "worker": run_worker, "scheduler": run_scheduler, "mailer": run_mailer}

signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
print("started", flush=True)
ROLES[sys.argv[1]]()

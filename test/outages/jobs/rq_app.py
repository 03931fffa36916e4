import os
import threading
import time
import uuid

from receipts import IS_WORKER, execute, store_receipt
from redis import Redis, RedisError
from rq import Queue, SimpleWorker
from service import IS_BROKEN, log, serve

REDIS_URL = f"redis://{os.environ['QUEUE_ADDRESS']}"
redis = Redis.from_url(REDIS_URL)
queue = Queue(connection=redis)
JOB_SECONDS = 0.06
OVERDUE_SECONDS = 20


def enqueue(order: str) -> None:
    redis.zadd("open", {order: time.time()})
    queue.enqueue(store_receipt, order, JOB_SECONDS)


def accept_order() -> dict:
    enqueue(order := str(uuid.uuid4()))
    return {"id": order}


def enqueue_overdue() -> None:
    """RQ can lose a job, so the fixed form enqueues an order again until it has a receipt."""
    while True:
        time.sleep(5)
        try:
            for order in map(bytes.decode, redis.zrangebyscore("open", 0, time.time() - OVERDUE_SECONDS)):
                if execute("select 1 from unique_receipts where id = %s", order):
                    redis.zrem("open", order)
                else:
                    enqueue(order)
        except Exception as error:
            log(f"{type(error).__name__}: {error}")


def work() -> None:
    """A worker of RQ ends on some errors of Redis, so this starts a new one, as a supervisor would."""
    log("started")
    while True:
        try:
            # A thread of the last worker may still read from its pool, and would take the new worker's replies.
            worker = SimpleWorker([queue.name], connection=Redis.from_url(REDIS_URL))
            worker.work(logging_level="WARNING")
            if worker._shutdown_requested_date:
                return
        except RedisError as error:
            log(f"{type(error).__name__}: {error}")
        time.sleep(0.5)


if IS_WORKER:
    work()
else:
    if not IS_BROKEN:
        threading.Thread(target=enqueue_overdue, daemon=True).start()
    serve({"POST /orders": accept_order})

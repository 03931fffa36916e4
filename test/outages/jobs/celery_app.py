import os
import queue
import threading
import time
import uuid

from celery import Celery, signals
from receipts import IS_WORKER, execute, has_bug, store_receipt
from service import IS_BROKEN, log, serve

scheme = "amqp" if os.environ["REPORT"] == "celery-repeated-task" else "redis"
app = Celery("shop", broker=f"{scheme}://{os.environ['QUEUE_ADDRESS']}")
app.conf.update(task_acks_late=True, task_publish_retry=False, worker_enable_remote_control=False, worker_redirect_stdouts=False)
app.conf.broker_transport_options = {"max_retries": 0} if not IS_WORKER else {}
OVERDUE_SECONDS = 20
accepted = queue.SimpleQueue()


@app.task(name="receipt", autoretry_for=[Exception], max_retries=30, default_retry_delay=2)
def receipt(order: str) -> None:
    store_receipt(order, 0.15, not has_bug("celery-repeated-task"))


def accept_order() -> dict:
    order = str(uuid.uuid4())
    try:
        receipt.delay(order)
    except Exception as error:
        if not has_bug("celery-down-at-enqueue"):
            raise
        log(f"{type(error).__name__}: {error}")
    accepted.put((time.monotonic(), order))
    return {"id": order}


def enqueue_overdue() -> None:
    """Celery loses a task if Redis dies just after handing it out, so the fixed form enqueues an order until it has a receipt."""
    while True:
        enqueued_at, order = accepted.get()
        time.sleep(max(0, enqueued_at + OVERDUE_SECONDS - time.monotonic()))
        try:
            if execute("select 1 from unique_receipts where id = %s", order):
                continue
            receipt.delay(order)
        except Exception as error:
            log(f"{type(error).__name__}: {error}")
        accepted.put((time.monotonic(), order))


if IS_WORKER:
    signals.worker_ready.connect(lambda **_: log("started"), weak=False)
    app.worker_main(["--quiet", "worker", "--concurrency=4", "--without-mingle", "--without-gossip", "--without-heartbeat"])
else:
    if scheme == "redis" and not IS_BROKEN:
        threading.Thread(target=enqueue_overdue, daemon=True).start()
    serve({"POST /orders": accept_order})

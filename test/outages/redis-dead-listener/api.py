"""Publishes a command for the worker. This part is the same in both forms."""

import os

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from service import serve

broker = redis.Redis.from_url(
    f"redis://{os.environ['REDIS_ADDRESS']}", socket_connect_timeout=2, socket_timeout=2, retry=Retry(NoBackoff(), 0)
)

serve({"POST /commands": lambda: {"listeners": broker.publish("commands", "stop task 7")}})

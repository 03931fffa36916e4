"""Caches rendered pages in Redis. The broken form fails with its cache. The fixed form then leaves the cache out for a while."""

import os
import time

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from service import IS_BROKEN, log, serve

BREAKER_SECONDS = 2
cache = redis.Redis.from_url(
    f"redis://{os.environ['CACHE_ADDRESS']}",
    socket_connect_timeout=0.5,
    socket_timeout=0.5,
    retry=Retry(NoBackoff(), 0),
    decode_responses=True,
)
open_until = 0.0


def call_cache(command, *args):
    global open_until
    if time.monotonic() < open_until:
        return None
    try:
        return command(*args)
    except redis.RedisError as error:
        if IS_BROKEN:
            raise
        log(f"continuing without the cache: {error}")
        open_until = time.monotonic() + BREAKER_SECONDS
        return None


def show_page():
    html = call_cache(cache.get, "page:home")
    if html is None:
        html = "<h1>Routes in the Alps</h1>"
        call_cache(cache.setex, "page:home", 60, html)
    return {"html": html}


serve({"GET /page": show_page})

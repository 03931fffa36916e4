"""Listens for commands in a task of asyncio. In the broken form, the first error ends that task, and the process lives on."""

import asyncio
import os

from redis.asyncio import Redis
from redis.asyncio.retry import Retry
from redis.backoff import NoBackoff

from service import IS_BROKEN, log

broker = Redis.from_url(
    f"redis://{os.environ['REDIS_ADDRESS']}",
    socket_connect_timeout=2,
    socket_timeout=2,
    retry=Retry(NoBackoff(), 0),
    decode_responses=True,
)


async def listen():
    async with broker.pubsub() as pubsub:
        await pubsub.subscribe("commands")
        while True:
            message = await pubsub.get_message(timeout=1)
            if message is None:
                # Only a ping tells a quiet channel from a dead connection.
                await pubsub.ping()
                message = await pubsub.get_message(timeout=2)
            if message is None:
                raise TimeoutError("Redis did not respond to a ping")
            if message["type"] == "message":
                log(f"handled {message['data']}")


async def keep_listening():
    while True:
        try:
            await listen()
        except Exception as error:
            log(f"the subscription was lost: {error}")
            await asyncio.sleep(0.5)


async def main():
    listener = asyncio.create_task(listen() if IS_BROKEN else keep_listening())
    log("started")
    await asyncio.Event().wait()
    listener.cancel()


asyncio.run(main())

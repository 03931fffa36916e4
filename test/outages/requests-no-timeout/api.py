"""One route calls another server, and one does not. The broken form has no timeout, so that the calls can take all threads."""

import os

import requests

from service import IS_BROKEN, serve

PROVIDER = f"http://{os.environ['PROVIDER_ADDRESS']}"


def preview():
    response = requests.post(f"{PROVIDER}/lookups", json={"form": 7}, timeout=None if IS_BROKEN else 2)
    response.raise_for_status()
    return response.json()


serve({"GET /preview": preview, "GET /profile": lambda: {"name": "Ada"}}, threads=32)

"""Looks up recordings at a third party. After 429 or 503, the broken form tries again at once, and without a limit."""

import os
import time
import uuid

import requests
from requests.adapters import HTTPAdapter

from service import IS_BROKEN, serve

LOOKUPS = f"http://{os.environ['PROVIDER_ADDRESS']}/lookups"
MAX_PAUSE_SECONDS = 2
session = requests.Session()
session.mount("http://", HTTPAdapter(pool_maxsize=8))


def post(query):
    try:
        return session.post(LOOKUPS, json=query, timeout=2)
    except requests.Timeout:
        # The other connections may be dead too. The session stays usable.
        session.close()
        raise


def look_up():
    query = {"recording": str(uuid.uuid4())}
    has_retried = False
    while (response := post(query)).status_code in (429, 503):
        if IS_BROKEN:
            continue
        pause = response.headers.get("Retry-After", "1")
        if has_retried or not pause.isdigit() or int(pause) > MAX_PAUSE_SECONDS:
            break
        time.sleep(int(pause))
        has_retried = True
    response.raise_for_status()
    return response.json()


serve({"GET /recording": look_up})

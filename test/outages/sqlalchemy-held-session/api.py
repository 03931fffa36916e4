"""Looks up a tool in PostgreSQL, and calls it over HTTP. The broken form keeps its database connection during the call."""

import os

import requests
from sqlalchemy import create_engine, text
from sqlalchemy.orm import Session

import postgres
from service import IS_BROKEN, serve

PROVIDER = f"http://{os.environ['PROVIDER_ADDRESS']}"
engine = create_engine(postgres.URL, isolation_level="AUTOCOMMIT", pool_size=10, max_overflow=0, pool_timeout=2, pool_pre_ping=True)


def list_tools():
    with Session(engine) as session:
        return list(session.scalars(text("select name from tools")))


def invoke_tool():
    with Session(engine) as session:
        path = session.scalar(text("select path from tools where name = 'lookup'"))
        if not IS_BROKEN:
            session.close()
        response = requests.post(PROVIDER + path, timeout=3)
        response.raise_for_status()
        return response.json()


serve({"GET /tools": list_tools, "POST /invocations": invoke_tool}, threads=128)

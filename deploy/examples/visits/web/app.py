"""Stores each visit in PostgreSQL, and answers with its number."""
from pathlib import Path

import psycopg

password = Path("/run/secrets/db_password").read_text()


def app(environ, start_response):
    text = "ok"
    if environ["PATH_INFO"] == "/":
        with psycopg.connect(host="db", user="postgres", password=password, connect_timeout=5) as db:
            (number,) = db.execute("INSERT INTO visits DEFAULT VALUES RETURNING id").fetchone()
        text = f"visit {number}"
    start_response("200 OK", [("Content-Type", "text/plain")])
    return [f"{text}\n".encode()]

"""A site for gunicorn. Variables set its faults.

VERSION   the first word of every response; the host name follows
DELAY     seconds before it listens, with gunicorn's --preload
STATUS    the status of every response, or `hang` for none

A request for /sleep/N takes N seconds.
"""
import os
import socket
import time

time.sleep(float(os.environ.get("DELAY", "0")))


def app(environ, start_response):
    status = os.environ.get("STATUS", "200")
    path = environ["PATH_INFO"]
    environ["wsgi.input"].read()
    if status == "hang":
        time.sleep(3600)
    if path.startswith("/sleep/"):
        time.sleep(float(path[len("/sleep/"):]))
    body = f"{os.environ.get('VERSION', '1')} {socket.gethostname()}\n".encode()
    start_response(f"{status} Status", [("Content-Length", str(len(body)))])
    return [body]

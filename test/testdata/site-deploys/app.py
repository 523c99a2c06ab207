"""A site for gunicorn. Variables set its faults.

VERSION   the first word of every response; the host name follows
DELAY     seconds before it listens, with gunicorn's --preload
BURN      seconds of CPU use at its start
CALL      a HOST:PORT that it requests every second
STATUS    the status of every response, or `hang` for none
FAILING   a port on which every response is a 500
DATABASE  a host to whose port 8000 each request connects
DATA      a folder in which each request writes a file

The file start.py, if there is one, runs at the start. With the file gone, every response is a 404.
A request for /signal/worker/NAME or /signal/master/NAME sends that process a signal.
A request for /sleep/N takes N seconds. Under /assets/, only VERSION.js exists.
"""
import os
import signal
import socket
import threading
import time

time.sleep(float(os.environ.get("DELAY", "0")))
if os.path.exists("start.py"):
    exec(open("start.py").read())

burn_until = time.time() + float(os.environ.get("BURN", "0"))
while time.time() < burn_until:
    pass


def call(address):
    while True:
        try:
            with socket.create_connection(address.split(":"), 2) as connection:
                connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
                connection.recv(1000)
        except OSError:
            pass
        time.sleep(1)


if "CALL" in os.environ:
    threading.Thread(target=call, args=[os.environ["CALL"]], daemon=True).start()


def app(environ, start_response):
    status = os.environ.get("STATUS", "200")
    path = environ["PATH_INFO"]
    environ["wsgi.input"].read()
    if path.startswith("/signal/"):
        process, name = path.split("/")[2:]
        os.kill(os.getpid() if process == "worker" else os.getppid(), signal.Signals[name])
    if "DATABASE" in os.environ:
        socket.create_connection((os.environ["DATABASE"], 8000), 2).close()
    if "DATA" in os.environ:
        with open(f"{os.environ['DATA']}/{time.time()}", "w") as file:
            file.write(path)
    port = str(environ["gunicorn.socket"].getsockname()[1])
    if port == os.environ.get("FAILING"):
        status = "500"
    if os.path.exists("gone"):
        status = "404"
    if status == "hang":
        time.sleep(3600)
    if path.startswith("/sleep/"):
        time.sleep(float(path[len("/sleep/"):]))
    if path.startswith("/assets/") and path != f"/assets/{os.environ.get('VERSION', '1')}.js":
        status = "404"
    body = f"{os.environ.get('VERSION', '1')} {socket.gethostname()}\n".encode()
    start_response(f"{status} Status", [("Content-Length", str(len(body))), ("X-Port", port)])
    return [body]

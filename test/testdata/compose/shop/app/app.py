import socket

from postgres import query


def answer(path):
    if path == "/code":
        return "code-1"
    if path == "/secret":
        return open("/run/secrets/greeting").read().strip()
    if path == "/cache":
        with socket.create_connection(("cache", 6379), 10) as cache:
            cache.sendall(b"PING\r\n")
            return cache.recv(99).decode().strip()
    if path == "/orders":
        return " ".join(query("select id from orders"))
    return query("insert into orders default values returning id")[0]


def app(environ, start_response):
    body = answer(environ["PATH_INFO"]).encode()
    start_response("200 OK", [("Content-Length", str(len(body)))])
    return [body]

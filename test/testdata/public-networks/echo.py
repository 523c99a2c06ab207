"""For gunicorn: returns each request's body, or else the client's address, and echoes datagrams on port 8001.

As a program: `echo.py ADDRESS UDP-PORT TCP-PORT...` sends large bodies over one lasting connection and over new ones to each TCP port,
and datagrams that fill an MTU of 1450, until its input ends. It then prints its successes and failures as JSON.
"""
import http.client
import json
import os
import select
import socket
import sys
import threading


def app(environ, start_response):
    body = environ["wsgi.input"].read() or environ["REMOTE_ADDR"].encode()
    start_response("200 OK", [("Content-Length", str(len(body)))])
    return [body]


def echo_datagrams():
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind(("", 8001))
    while True:
        server.sendto(*server.recvfrom(65535))


def load(address, udp_port, *tcp_ports):
    body = os.urandom(200_000)
    result = {"successes": 0, "failures": []}
    ended = threading.Event()

    def post(connection, is_lasting):
        connection.request("POST", "/", body, {"Host": "echo.test"})
        assert connection.getresponse().read() == body
        if not is_lasting:
            connection.close()

    def exchange(client):
        # The bursts of TCP overflow the socket buffer of wireguard-go, which costs a datagram now and then.
        for _ in range(3):
            client.sendto(body[:1422], (address, int(udp_port)))
            if select.select([client], [], [], 2)[0]:
                break
        assert client.recv(65535) == body[:1422]

    def repeat(name, step, *args):
        try:
            while not ended.wait(0.2):
                step(*args)
                result["successes"] += 1
        except Exception as error:
            result["failures"].append(f"{name}: {error!r}")

    socket.setdefaulttimeout(10)
    loops = [(f"{udp_port}/udp", exchange, socket.socket(type=socket.SOCK_DGRAM))]
    for port in tcp_ports:
        loops += [(f"{port}/tcp", post, http.client.HTTPConnection(address, int(port)), is_lasting) for is_lasting in (True, False)]
    threads = [threading.Thread(target=repeat, args=loop) for loop in loops]
    for thread in threads:
        thread.start()
    sys.stdin.read()
    ended.set()
    for thread in threads:
        thread.join()
    print(json.dumps(result))


if __name__ == "__main__":
    load(*sys.argv[1:])
else:
    threading.Thread(target=echo_datagrams, daemon=True).start()

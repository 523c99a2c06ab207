"""Runs one statement on the server `db`, which must trust its clients."""
import socket
import struct


def query(sql):
    """Returns the first column of the result."""
    with socket.create_connection(("db", 5432), 10) as server:
        login = struct.pack("!I", 3 << 16) + b"user\0postgres\0\0"
        text = sql.encode() + b"\0"
        server.sendall(struct.pack("!I", len(login) + 4) + login)
        server.sendall(b"Q" + struct.pack("!I", len(text) + 4) + text + b"X\0\0\0\4")
        stream, rows, ready = server.makefile("rb"), [], 0
        while ready < 2:
            kind, length = struct.unpack("!cI", stream.read(5))
            body = stream.read(length - 4)
            ready += kind == b"Z"
            if kind == b"E":
                raise RuntimeError(body.replace(b"\0", b" ").decode())
            if kind == b"D":
                rows.append(body[6:].decode())
        return rows

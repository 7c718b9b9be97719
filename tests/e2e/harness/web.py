"""HTTP as programs and browsers speak it: requests, Server-Sent Events, WebSockets."""

import base64
import http.client
import json
import os
import re
import socket
import ssl
import struct
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import quote

from .cases import check
from .server import Escd


def web_port(node: Escd) -> int:
    """Where the node's log says that it serves HTTP."""
    pattern = r" ready .*admin=\S*:(\d+)"
    check(node.wait_log(pattern), f"no HTTP address in the ready line: {node.log_tail()}")
    found = re.search(pattern, node.log())
    assert found
    return int(found[1])


@dataclass
class Answer:
    status: int
    fields: dict[str, str]
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body)


def path(*parts: str | int) -> str:
    return "/" + "/".join(quote(str(part), safe="") for part in parts)


class Web:
    """One node's HTTP side. Each request has a connection of its own, with TLS where there is the file of a `ca`. `login`: a name and
    a password, which each request brings."""

    def __init__(self, port: int, host: str = "127.0.0.1", ca: str = "", login: tuple[str, str] | None = None):
        self.port, self.host, self.ca = port, host, ca
        self.login = {"Authorization": f"Basic {base64.b64encode(':'.join(login).encode()).decode()}"} if login else {}

    def connection(self) -> http.client.HTTPConnection:
        if self.ca:
            return http.client.HTTPSConnection(self.host, self.port, timeout=60, context=ssl.create_default_context(cafile=self.ca))
        return http.client.HTTPConnection(self.host, self.port, timeout=60)

    def ask(self, method: str, target: str, body: Any = None, *, kind: str = "application/json", **fields: str) -> Answer:
        """`body` is JSON unless it is bytes. Fields: Content_Type="..." and so on."""
        headers = self.login | {name.replace("_", "-"): value for name, value in fields.items()}
        if body is not None:
            headers.setdefault("Content-Type", kind)
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        connection = self.connection()
        try:
            connection.request(method, target, data, headers)
            answer = connection.getresponse()
            return Answer(answer.status, {name.lower(): value for name, value in answer.getheaders()}, answer.read())
        finally:
            connection.close()

    def get(self, target: str, **fields: str) -> Any:
        answer = self.ask("GET", target, **fields)
        check(answer.status == 200, f"GET {target}: {answer.status} {answer.body[:500]!r}")
        return answer.json

    def post(self, target: str, body: Any, status: int = 200, **fields: str) -> Any:
        answer = self.ask("POST", target, body, **fields)
        check(answer.status == status, f"POST {target}: {answer.status} {answer.body[:500]!r}")
        return answer.json if answer.body else None

    def events(self, target: str, **fields: str) -> Iterator[tuple[str, str, Any]]:
        """(event, id, data) of Server-Sent Events until the server ends them."""
        headers = self.login | {name.replace("_", "-"): value for name, value in fields.items()}
        connection = self.connection()
        try:
            connection.request("GET", target, headers={"Accept": "text/event-stream", **headers})
            answer = connection.getresponse()
            check(answer.status == 200, f"GET {target}: {answer.status}")
            event, identity = "message", ""
            for line in answer:
                name, _, value = line.decode().rstrip("\n").partition(": ")
                if name == "id":
                    identity = value
                elif name == "event":
                    event = value
                elif name == "data":
                    yield event, identity, json.loads(value)
                    event = "message"
        finally:
            connection.close()


class WebSocket:
    """A client of RFC 6455, as far as text messages go."""

    def __init__(self, port: int, target: str, **fields: str):
        self.socket = socket.create_connection(("127.0.0.1", port), 60)
        more = "".join(f"{name.replace('_', '-')}: {value}\r\n" for name, value in fields.items())
        self.socket.sendall((f"GET {target} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                             f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {base64.b64encode(os.urandom(16)).decode()}\r\n{more}\r\n").encode())
        self.file = self.socket.makefile("rb")
        self.closed_with = 0  # the code of the server's last word
        self.status = int(self.file.readline().split()[1])
        while self.file.readline().strip():
            pass

    def send(self, message: Any) -> None:
        data, mask = json.dumps(message).encode(), os.urandom(4)
        assert len(data) < 126
        self.socket.sendall(bytes([0x81, 0x80 | len(data)]) + mask + bytes(byte ^ mask[i % 4] for i, byte in enumerate(data)))

    def receive(self, timeout: float = 60) -> Any:
        """The next message; None when the time is up or the server has closed."""
        self.socket.settimeout(timeout)
        while True:
            try:
                head = self.file.read(2)
            except TimeoutError:
                self.file = self.socket.makefile("rb")
                return None
            if len(head) == 2 and head[0] & 0x0F == 8:
                self.closed_with = struct.unpack(">H", self.file.read(2))[0]
            if len(head) < 2 or self.closed_with:
                return None
            length = head[1]
            if length >= 126:
                size = 2 if length == 126 else 8
                length = struct.unpack(">H" if size == 2 else ">Q", self.file.read(size))[0]
            data = self.file.read(length)
            if head[0] & 0x0F == 1:
                return json.loads(data)

    def close(self) -> None:
        self.socket.close()


class Proxy:
    """As nginx is with `proxy_pass` alone: it names the node by its address, and lets no WebSocket through."""

    def __init__(self, port: int, below: str):
        class Handler(BaseHTTPRequestHandler):
            def log_message(self, format: str, *args: Any) -> None:  # noqa: A002
                pass

            def forward(self) -> None:
                fields = {name: value for name, value in self.headers.items() if name.lower() not in ("host", "upgrade", "connection")}
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                node = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
                try:
                    node.request(self.command, self.path.removeprefix(below), body or None, fields)
                    answer = node.getresponse()
                    self.send_response(answer.status)
                    for name, value in answer.getheaders():
                        self.send_header(name, value)
                    self.end_headers()
                    while part := answer.read1(65536):
                        self.wfile.write(part)
                        self.wfile.flush()
                except OSError:
                    pass  # the browser has left, or the node
                finally:
                    node.close()

            do_GET = do_POST = do_PUT = do_DELETE = forward  # noqa: N815

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        self.address = f"http://127.0.0.1:{self.server.server_port}{below}"

    def __enter__(self) -> Proxy:
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.server.shutdown()
        self.server.server_close()

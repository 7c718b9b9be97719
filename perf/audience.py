"""Those who look at a cluster over HTTP: open consoles, tabs that follow a topic, Prometheus, and somebody who searches."""

import http.client
import json
import re
import selectors
import socket
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode

CONSOLES, STREAMS = 50, 20
LIST_EVERY_S = 2     # as the console's list of topics asks
SCRAPE_EVERY_S = 1
NOWHERE = "this text stands in no event"


def http_port(log: Path) -> int:
    """Where a server's log says that it serves HTTP."""
    found = re.search(r" ready .*admin=\S*:(\d+)", log.read_text(errors="replace"))
    if found is None:
        raise RuntimeError(f"no HTTP address in {log}")
    return int(found[1])


def search(port: int, topic: str, over: threading.Event | None = None) -> dict[str, Any]:
    """Through all that the topic has. Returns what the node says in the end, `bytes` and more; nothing when `over` was set before."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request("GET", "/stream/search?" + urlencode({"topic": topic, "text": NOWHERE}))
        answer = connection.getresponse()
        if answer.status != 200:
            raise RuntimeError(f"a search failed: {answer.status} {answer.read()!r}")
        event = ""
        for line in answer:
            name, _, value = line.decode().rstrip().partition(": ")
            if name == "event":
                event = value
            elif name == "data" and event == "end":
                end: dict[str, Any] = json.loads(value)
                return end
            if over and over.is_set():
                return {}
        raise RuntimeError("a search ended prematurely")
    finally:
        connection.close()


class Audience:
    """While it is open, it asks a node for what browsers ask, and reads everything that comes. With `searches` one search follows the other."""

    def __init__(self, port: int, topic: str, searches: bool = False):
        self.port, self.topic, self.over, self.trouble = port, topic, threading.Event(), ""
        # The last one is what the page of a topic asks for, at most 50 events a second.
        self.streams = ["/stream/state"] * CONSOLES + [f"/stream/records?topic={quote(topic)}&from=latest&per_second=50&cut=16384"] * STREAMS
        self.received = [0] * len(self.streams)
        self.threads = [threading.Thread(target=self.guard, args=(what,)) for what in [self.listen, self.ask] + [self.search] * searches]

    def guard(self, what: Callable[[], None]) -> None:
        try:
            what()
        except (OSError, RuntimeError, http.client.HTTPException) as error:
            self.trouble = f"an open console: {type(error).__name__}: {error}"

    def listen(self) -> None:
        sockets = [socket.create_connection(("127.0.0.1", self.port)) for _ in self.streams]
        with selectors.DefaultSelector() as selector:
            for number, (stream, path) in enumerate(zip(sockets, self.streams, strict=True)):
                stream.sendall(f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1:{self.port}\r\n\r\n".encode())
                selector.register(stream, selectors.EVENT_READ, number)
            while not self.over.is_set():
                for key, _ in selector.select(0.1):
                    data = sockets[key.data].recv(1 << 20)
                    if not data:
                        raise RuntimeError(f"{self.streams[key.data]} has ended")
                    self.received[key.data] += len(data)
        for stream in sockets:
            stream.close()

    def ask(self) -> None:
        """Each console its list of topics, one after the other, evenly; and a scrape every second."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=10)
        scraped = 0.0
        while not self.over.wait(LIST_EVERY_S / CONSOLES):
            scrapes = time.monotonic() - scraped >= SCRAPE_EVERY_S
            for path in ["/api/topics?limit=50"] + ["/metrics"] * scrapes:
                connection.request("GET", path)
                answer = connection.getresponse()
                answer.read()
                if answer.status != 200:
                    raise RuntimeError(f"{path}: {answer.status}")
            if scrapes:
                scraped = time.monotonic()
        connection.close()

    def search(self) -> None:
        while not self.over.wait(0.1):
            search(self.port, self.topic, self.over)

    def __enter__(self) -> None:
        for thread in self.threads:
            thread.start()

    def __exit__(self, *_: object) -> None:
        self.over.set()
        for thread in self.threads:
            thread.join()
        if not self.trouble and 0 in self.received:
            self.trouble = f"no data was received from {self.streams[self.received.index(0)]}"
        if self.trouble:
            raise RuntimeError(self.trouble)

"""The lines that the manual has for nginx, Apache, Caddy and Traefik: each of them runs with these, in front of a node."""

import re
import shutil
import socket
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

from harness.cases import Context, Skip, check, check_equal, eventually, test
from harness.programs import ROOT, install
from harness.server import free_ports
from harness.web import Web, WebSocket, path, web_port

BELOW = "/events"   # where the manual has the node
MODULES = Path("/usr/lib/apache2/modules")


def lines_for(kind: str) -> str:
    """The block of the manual."""
    found = re.findall(rf"```{kind}\n(.*?)```", (ROOT / "docs/reference/http-api.md").read_text(encoding="utf-8"), re.DOTALL)
    check(len(found) == 1, f"docs/reference/http-api.md has {len(found)} blocks for {kind}")
    return str(found[0])


def nginx(directory: Path, port: int, lines: str) -> list[str]:
    places = "".join(f"{what}_temp_path {directory}/{what};" for what in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    config = directory / "nginx.conf"
    config.write_text(f"daemon off; master_process off; pid {directory}/pid; error_log {directory}/error.log; events {{}}\n"
                      f"http {{ access_log off; {places}\nserver {{ listen 127.0.0.1:{port};\n{lines}}} }}\n")
    return [str(install("proxies") / "usr/sbin/nginx"), "-e", f"{directory}/error.log", "-c", str(config)]


def apache(directory: Path, port: int, lines: str) -> list[str]:
    program = shutil.which("apache2", path="/usr/sbin:/usr/bin")
    if program is None:
        raise Skip("there is no Apache: tools/install_deps installs it")
    modules = "".join(f"LoadModule {name}_module {MODULES}/mod_{name}.so\n" for name in ("mpm_event", "authz_core", "headers", "proxy", "proxy_http"))
    config = directory / "apache.conf"
    config.write_text(f"ServerRoot {directory}\nDefaultRuntimeDir {directory}\nPidFile {directory}/pid\nErrorLog {directory}/error.log\n"
                      f"ServerName 127.0.0.1\nListen 127.0.0.1:{port}\nUser nobody\nGroup nogroup\n{modules}{lines}")
    return [program, "-f", str(config), "-DFOREGROUND"]


def caddy(directory: Path, port: int, lines: str) -> list[str]:
    config = directory / "Caddyfile"
    config.write_text(f"{{\nadmin off\nauto_https off\n}}\nhttp://:{port} {{\nbind 127.0.0.1\n{lines}}}\n")
    return [str(install("proxies") / "usr/bin/caddy"), "run", "--adapter", "caddyfile", "--config", str(config)]


def traefik(directory: Path, port: int, lines: str) -> list[str]:
    config = directory / "events.yaml"
    config.write_text(lines)
    return [str(install("traefik") / "bin" / "traefik"), f"--entrypoints.web.address=127.0.0.1:{port}", f"--providers.file.filename={config}",
            "--global.checknewversion=false", "--global.sendanonymoususage=false"]


@dataclass
class Front:
    """A proxy that runs in front of a node."""
    node: Web
    web: Web

    @property
    def address(self) -> str:
        return f"http://127.0.0.1:{self.web.port}{BELOW}"

    def left_out(self, websocket: str = "true") -> dict:
        answer = self.web.get(f"{BELOW}/api/proxy?websocket={websocket}&page={quote(self.address, safe='')}/")
        return {one["what"]: one["lines"] for one in answer["left_out"]}


def answers(front: Front) -> bool:
    try:
        return front.web.ask("GET", f"{BELOW}/livez").status == 200
    except OSError:
        return False


def start(context: Context, command: Callable[[Path, int, str], list[str]], lines: str, *arguments: str) -> Front:
    node = web_port(context.start("--admin", "127.0.0.1:0", *arguments))
    port, = free_ports(1)
    directory = context.dir / "proxy"
    directory.mkdir()
    run = command(directory, port, lines.replace("127.0.0.1:9644", f"127.0.0.1:{node}"))
    home = {"HOME": str(directory), "XDG_CONFIG_HOME": str(directory), "XDG_DATA_HOME": str(directory)}
    with (directory / "output").open("wb") as output:
        process = subprocess.Popen(run, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=home)

    def end() -> None:
        process.terminate()
        process.wait(30)

    context.defer(end)
    front = Front(Web(node), Web(port))
    eventually(lambda: process.poll() is not None or answers(front), 60, what="the proxy answers")
    check(process.poll() is None, f"the proxy has ended: {(directory / 'output').read_text(errors='replace')}")
    return front


def check_front(front: Front) -> None:
    """What a browser and a program do goes through, and their links lead back through the proxy."""
    check_equal(front.left_out(), {}, "what the proxy leaves out")
    own_page = {"Origin": f"http://127.0.0.1:{front.web.port}"}
    check(b"<html" in front.web.ask("GET", f"{BELOW}/").body, "the console")
    sent = front.web.ask("POST", f"{BELOW}/topics/t", {"records": [{"value": "MQ=="}]}, **own_page)
    check_equal(sent.status, 200, "a browser sends an event")
    made = front.web.post(f"{BELOW}/consumers/g", {"name": "one"})
    check_equal(made["base_uri"], f"{front.address}/consumers/g/instances/one", "where the consumer is")
    check_equal(front.web.get(f"{BELOW}/consumers/g/instances/one/subscription"), {"topics": []}, "the consumer answers there")
    cluster = front.web.get(f"{BELOW}/v3/clusters")["data"][0]["metadata"]["self"]
    check(cluster.startswith(f"{front.address}/v3/clusters/"), f"a link: {cluster}")
    live = WebSocket(front.web.port, f"{BELOW}/stream/records?topic=t&from=earliest", **own_page)
    check_equal(live.status, 101, "a WebSocket")
    live.send({"credits": 1})
    check_equal(live.receive()["data"]["value"]["text"], "1", "an event that comes by it")
    live.close()
    event, _, _ = next(front.web.events(f"{BELOW}/stream/records?topic=t&from=earliest"))
    check_equal(event, "message", "Server-Sent Events come while the stream goes on")


@test()
def nginx_needs_the_lines_of_the_manual(context: Context) -> None:
    front = start(context, nginx, lines_for("nginx"))
    check_front(front)
    target = path("v3", "clusters", front.node.get("/v3/clusters")["data"][0]["cluster_id"], "topics", "streamed", "records")
    event = '{"partition_id": 0, "value": {"data": 1}}'
    with socket.create_connection(("127.0.0.1", front.web.port), 60) as client:
        client.sendall((f"POST {BELOW}{target} HTTP/1.1\r\nHost: 127.0.0.1:{front.web.port}\r\nContent-Type: application/json\r\n"
                        f"Transfer-Encoding: chunked\r\n\r\n{len(event):x}\r\n{event}\r\n").encode())
        offsets = "/topics/streamed/partitions/0/offsets"
        eventually(lambda: front.node.ask("GET", offsets).status == 200 and front.node.get(offsets)["end_offset"] == 1,
                   what="the first event is stored while the request stays open")


@test()
def apache_needs_the_lines_of_the_manual(context: Context) -> None:
    check_front(start(context, apache, lines_for("apache")))


@test()
def caddy_needs_the_lines_of_the_manual(context: Context) -> None:
    check_front(start(context, caddy, lines_for("caddy")))


@test()
def traefik_needs_the_lines_of_the_manual(context: Context) -> None:
    check_front(start(context, traefik, lines_for("yaml")))


@test()
def each_line_that_a_proxy_lacks_is_named(context: Context) -> None:
    first = "location /events/ { proxy_pass http://127.0.0.1:9644/; }\n"
    front = start(context, nginx, first)
    check_equal(list(front.left_out("false")), ["host", "path", "websocket"], "what nginx leaves out by itself")
    secure = "https://events.example/events/"
    missing = front.web.get(f"{BELOW}/api/proxy?websocket=false&page={quote(secure, safe='')}")["left_out"]
    check_equal([one["what"] for one in missing], ["host", "scheme", "path", "websocket", "name"], "behind another one that speaks TLS")
    manual = {"nginx": "nginx", "apache": "apache", "caddy": "caddy", "traefik": "yaml"}
    for one in missing:
        for kind, line in one["lines"].items():
            shown = " ".join(lines_for(manual[kind]).split()) if kind in manual else (ROOT / "docs/reference/http-api.md").read_text(encoding="utf-8")
            check(line in shown, f"the manual lacks a line for {kind}: {line}")
    refused = front.web.ask("POST", f"{BELOW}/topics/t", {"records": [{"value": "MQ=="}]}, Origin=f"http://127.0.0.1:{front.web.port}")
    check(refused.status == 403 and "Host" in refused.json["message"], f"a browser may not change anything, and why: {refused}")

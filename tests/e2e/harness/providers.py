"""Real OpenID providers and a forward proxy on loopback.

A provider is at https://localhost, which a browser treats as another site than the console at 127.0.0.1.
"""

import json
import os
import shutil
import socket
import subprocess
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode, urlsplit

from .cases import Context, Skip, check, eventually
from .programs import install, node_program
from .server import free_ports
from .web import Web

SECRET = "s3cret +/=%&~"  # needs form encoding


def run_server(context: Context, name: str, command: list[str], port: int, timeout: int = 60, **env: str) -> subprocess.Popen:
    """Returns once the port accepts connections. The process ends with the test."""
    log = context.dir / f"{name}.log"
    with log.open("ab") as output:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=os.environ | env)
    context.defer(process.wait)
    context.defer(process.kill)

    def listens() -> bool:
        check(process.poll() is None, f"{name} has exited: {log.read_text(errors='replace')[-2000:]}")
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    eventually(listens, timeout, what=f"{name} listens")
    return process


def forward_proxy(context: Context, target_port: int) -> tuple[dict[str, str], Path]:
    """Starts tinyproxy with a password. Returns the issuer settings that use it, and its log."""
    program = shutil.which("tinyproxy")
    if program is None:
        raise Skip("there is no tinyproxy: tools/install_deps installs it")
    port, = free_ports(1)
    config, credentials, log = (context.dir / f"tinyproxy.{suffix}" for suffix in ("conf", "credentials", "requests"))
    config.write_text(f'Listen 127.0.0.1\nPort {port}\nMaxClients 50\nTimeout 60\nConnectPort {target_port}\nBasicAuth node pw\nLogFile "{log}"\n')
    credentials.write_text("node:pw\n")
    run_server(context, "tinyproxy", [program, "-d", "-c", str(config)], port)
    return {"proxy": f"http://127.0.0.1:{port}", "proxy_credentials_file": str(credentials)}, log


class Provider:
    """Has the client "console" for single sign-on and the client "job" for access tokens."""

    path = ""
    groups_claim = "access.groups"

    def __init__(self, context: Context, name: str, certificate: dict[str, str]) -> None:
        self.context, self.name, self.certificate = context, name, certificate
        self.port, = free_ports(1)
        self.issuer = f"https://localhost:{self.port}{self.path}"
        self.secret_file = context.dir / f"{name}.secret"
        self.secret_file.write_text(SECRET + "\r\n", encoding="utf-8-sig")

    def settings(self, **more: str) -> str:
        """The keys of this issuer, as TOML."""
        keys = {"name": self.name, "issuer": self.issuer, "audience": "events", "ca_file": self.certificate["ca"], "client_id": "console",
                "client_secret_file": str(self.secret_file), "claim": "preferred_username", "groups_claim": self.groups_claim} | more
        return "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())

    def redirect_uris(self, consoles: list[str]) -> list[str]:
        return [f"{console}login/{self.name.lower()}" for console in consoles]

    def access_token(self, **more: str) -> str:
        web = Web(self.port, "localhost", self.certificate["ca"], ("job", quote(SECRET)))
        endpoint = urlsplit(web.get(f"{self.path}/.well-known/openid-configuration")["token_endpoint"]).path
        form = urlencode({"grant_type": "client_credentials", **more}).encode()
        return str(web.post(endpoint, form, kind="application/x-www-form-urlencoded")["access_token"])


class OidcProvider(Provider):
    def start(self, consoles: list[str], accounts: dict[str, list[str]], method: str = "client_secret_basic", **options: Any) -> None:
        """Each start makes a new signing key. By default only the UserInfo endpoint has the user's name and groups."""
        common = {"client_secret": SECRET, "token_endpoint_auth_method": method}
        clients = [common | {"client_id": "console", "redirect_uris": self.redirect_uris(consoles)},
                   common | {"client_id": "job", "grant_types": ["client_credentials"], "response_types": []}]
        config = self.context.dir / f"{self.name}.json"
        config.write_text(json.dumps({"port": self.port, **self.certificate, "clients": clients, "accounts": accounts,
                                      "options": {"clientAuthMethods": [method], **options}}))
        self.process = run_server(self.context, self.name, [*node_program("provider.mjs"), str(config)], self.port)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def log_in(self, opened: Any, user: str) -> None:
        opened.locator("[name=login]").fill(user)
        opened.locator("[name=password]").fill("any")
        opened.get_by_role("button", name="Sign-in").click()
        opened.get_by_role("button", name="Continue").click()


class Keycloak(Provider):
    path = "/realms/main"
    groups_claim = "realm_access.roles"

    def start(self, consoles: list[str], accounts: dict[str, list[str]]) -> None:
        home = self.context.dir / "keycloak"
        (home / "data/import").mkdir(parents=True)
        subprocess.run(["tar", "-xf", next(install("keycloak").glob("*.tar.gz")), "-C", home, "--strip-components=1"], check=True)

        def mapper(kind: str, config: dict[str, str]) -> list[dict[str, Any]]:
            return [{"name": kind, "protocol": "openid-connect", "protocolMapper": f"oidc-{kind}-mapper", "config": config}]

        roles = mapper("usermodel-realm-role", {"claim.name": self.groups_claim, "multivalued": "true", "id.token.claim": "true"})
        clients = [{"clientId": "console", "secret": SECRET, "redirectUris": self.redirect_uris(consoles), "protocolMappers": roles,
                    "attributes": {"pkce.code.challenge.method": "S256"}},
                   {"clientId": "job", "secret": SECRET, "serviceAccountsEnabled": True,
                    "protocolMappers": mapper("audience", {"included.custom.audience": "events", "access.token.claim": "true"})}]
        users = [{"username": name, "enabled": True, "realmRoles": groups} |
                 ({"serviceAccountClientId": name} if name == "job" else
                  {"email": f"{name}@example.com", "firstName": name, "lastName": name, "credentials": [{"type": "password", "value": "pw"}]})
                 for name, groups in accounts.items()]
        (home / "data/import/main-realm.json").write_text(json.dumps({"realm": "main", "enabled": True, "clients": clients, "users": users}))
        run_server(self.context, self.name,
                   [str(home / "bin/kc.sh"), "start", "--import-realm", "--cache=local", "--db=dev-file", "--http-host=127.0.0.1",
                    f"--https-port={self.port}", "--hostname=localhost", f"--https-certificate-file={self.certificate['certificate']}",
                    f"--https-certificate-key-file={self.certificate['key']}"], self.port, 400)
        web = Web(self.port, "localhost", self.certificate["ca"])
        eventually(lambda: web.ask("GET", self.path).status == 200, 200, 1, "Keycloak has imported the realm")

    def log_in(self, opened: Any, user: str) -> None:
        opened.locator("#username").fill(user)
        opened.locator("#password").fill("pw")
        opened.locator("#kc-login").click()

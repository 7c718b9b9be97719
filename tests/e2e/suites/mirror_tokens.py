"""A mirror authenticates to an escd source with OAUTHBEARER over TLS, and continues when its tokens expire or are replaced."""

import json
import select
import socket
import time
from http.server import BaseHTTPRequestHandler

from harness.cases import Context, check, check_equal, eventually, test
from harness.mirrors import Mirror, Site, offsets_of
from harness.server import free_ports
from suites.certificate_formats import make_authority
from suites.mirror import write
from suites.more_groups import restart
from suites.secure import openssl
from suites.tokens import AUDIENCE, ISSUER, Key, serve

URL = "sasl.oauthbearer.token.endpoint.url="
SHORT, EXPIRED = 2, -600  # token lifetimes in seconds; the source accepts a token for 30 seconds after it expires


def start_source(context: Context, key: Key) -> tuple[Site, str]:
    """Returns the source, and the address of its listener that requires TLS and a token."""
    make_authority(context)
    (context.dir / "keys.json").write_text(json.dumps({"keys": [key.jwk()]}))
    address = f"127.0.0.1:{free_ports(1)[0]}"
    listener = (f"{{ name = 'tokens', listen = '{address}', advertise = {{ 1 = '{address}' }}, tls = true, require_authentication = true, "
                "mechanisms = ['OAUTHBEARER'] }")
    more = (f"[kafka]\nlisteners = [{listener}]\n[tls]\ncertificate_file = '{context.dir}/leaf.chain'\nkey_file = '{context.dir}/leaf.key'\n"
            f"[oauth]\nissuer = '{ISSUER}'\naudience = '{AUDIENCE}'\njwks_file = '{context.dir}/keys.json'\n")
    return Site(context, "source", more=more).start(), address


def write_login(context: Context, target: Site, name: str, address: str, url: str, secret: str = "the-client-secret") -> None:
    target.write_credentials(name, address, "security.protocol=SASL_SSL", f"ssl.ca.location={context.dir}/root.pem", "sasl.mechanism=OAUTHBEARER",
                             f"{URL}{url}", "sasl.oauthbearer.client.id=mirror", f"sasl.oauthbearer.client.secret={secret}")


@test(timeout=240)
def a_mirror_renews_its_token_and_recovers_from_an_expired_one(context: Context) -> None:
    key, token_file = Key(context.dir, "signing"), context.dir / "token"
    source, address = start_source(context, key)
    target = Site(context, "target").start()
    source.create_topic("orders", 1)
    mirror = Mirror(source, target)
    tokens: list[str] = []
    login = ("security.protocol=SASL_SSL", f"ssl.ca.location={context.dir}/root.pem", "sasl.mechanism=OAUTHBEARER")

    def new_token(seconds: int) -> str:
        token = key.token("mirror", seconds)
        tokens.append(token)
        return token

    def replace_token_file(seconds: int) -> None:
        token_file.with_suffix(".new").write_text(new_token(seconds))
        token_file.with_suffix(".new").replace(token_file)

    def copy(label: str) -> None:
        write(source, "orders", label)
        mirror.check_copy("orders")

    replace_token_file(600)
    target.write_credentials("clear", source.bootstrap, "security.protocol=SASL_PLAINTEXT", login[2], f"{URL}file:{token_file}")
    mirror.fails("without encryption", "create", "--from", source.bootstrap, "--credentials", "clear", "--open")
    target.write_credentials("oauth", address, *login, f"{URL}file:{token_file}")
    mirror.create("--credentials", "oauth", address=address)
    copy("with a token from a file")
    mirror.fails("cannot read the source: .* in a --source-config file", "verify")

    # The restart ends the sessions of the long-lived token. From here on, only the expiration of a token ends a session.
    issuer = serve(context, lambda _: {"access_token": new_token(SHORT)},
                   {"certificate": f"{context.dir}/leaf.chain", "key": f"{context.dir}/leaf.key"})
    target.write_credentials("oauth", address, *login, f"{URL}https://127.0.0.1:{issuer.server_port}/token", "sasl.oauthbearer.method=oidc",
                             "sasl.oauthbearer.client.id=mirror", "sasl.oauthbearer.client.secret=the-client-secret",
                             f"https.ca.location={context.dir}/root.pem")
    restart(source[1])
    copy("with a token from the issuer")
    issued, all_expired_at = len(tokens), time.time() + SHORT
    eventually(lambda: time.time() > all_expired_at and len(tokens) > issued, what="the mirror requests a new token")
    copy("with a renewed token")

    replace_token_file(EXPIRED)
    target.write_credentials("oauth", address, *login, f"{URL}file:{token_file}")
    mirror.await_source_error("authentication failed.*invalid_token")
    check(source[1].wait_log("login_failed .*the token has expired"), f"the source does not log the cause: {source[1].log_tail()}")
    shown = mirror.run("status").stdout + target[1].log(False) + source[1].log(False)
    check(not any(secret in shown for secret in (*tokens, "the-client-secret")), "the status or a server log shows a token or the client secret")
    replace_token_file(600)
    copy("with a replaced token")
    check_equal(offsets_of(target, "orders"), [40], "the end of the copy")
    mirror.await_report(lambda status: not status["source_errors"], "the status has no source error")


@test()
def the_error_for_a_rejected_token_says_once_that_authentication_failed(context: Context) -> None:
    key, token_file = Key(context.dir, "signing"), context.dir / "token"
    source, address = start_source(context, key)
    target = Site(context, "target").start()
    token_file.write_text(key.token("mirror", EXPIRED))
    write_login(context, target, "oauth", address, f"file:{token_file}")
    error = Mirror(source, target).run("create", "--from", address, "--credentials", "oauth", "--open").stderr
    check_equal(error.count("SASL authentication failed"), 1, f"the occurrences in {error!r}")
    check(all(part in error for part in (address, "server log", "invalid_token", "sasl.oauthbearer")), f"the error lacks a detail: {error}")


@test(timeout=240)
def an_issuer_that_does_not_respond_delays_no_other_mirror(context: Context) -> None:
    key = Key(context.dir, "signing")
    source, address = start_source(context, key)
    target = Site(context, "target").start()
    working = serve(context, lambda _: {"access_token": key.token("mirror")})
    for name in ("slow", "other"):
        source.create_topic(name, 1)
        write_login(context, target, name, address, f"http://127.0.0.1:{working.server_port}/token")
    slow, other = (Mirror(source, target, name).create("--credentials", name, "--topic", name, "--group", name, address=address)
                   for name in ("slow", "other"))
    silent = socket.create_server(("127.0.0.1", 0))
    context.defer(silent.close)
    silent.settimeout(60)

    def is_waiting(request: socket.socket) -> bool:
        """Returns true until the node closes the connection, which it does when its timeout expires."""
        while select.select([request], [], [], 0)[0]:
            if not request.recv(4096):
                return False
        return True

    def copies_during_one_request() -> bool:
        with silent.accept()[0] as request:
            write(source, "other", "during a token request")
            ends = offsets_of(source, "other")
            while is_waiting(request):
                if offsets_of(target, "other") == ends:
                    return is_waiting(request)
                time.sleep(0.05)
        return False

    other.check_copy("other")
    write_login(context, target, "slow", address, f"http://127.0.0.1:{silent.getsockname()[1]}/token")
    restart(source[1])
    eventually(copies_during_one_request, 60, what="the other mirror copies records while a token request is open")
    slow.await_source_error("cannot get an OAuth token")

    # The node stops during a request.
    while not is_waiting(request := silent.accept()[0]):
        request.close()
    with request:
        write_login(context, target, "slow", address, f"http://127.0.0.1:{working.server_port}/token")
        restart(target[1])
    write(source, "slow", "with a working issuer")
    slow.check_copy("slow")


@test(timeout=240)
def connections_share_a_token_until_the_file_changes_or_the_source_rejects_it(context: Context) -> None:
    key = Key(context.dir, "signing")
    source, address = start_source(context, key)
    target = Site(context, "target").start()
    source.create_topic("orders", 4)
    mirror = Mirror(source, target)
    requests: list[str] = []  # the Authorization headers
    response = {"access_token": key.token("mirror", 3600), "expires_in": 3600}

    def issue_token(request: BaseHTTPRequestHandler) -> object:
        requests.append(request.headers["Authorization"])
        return response

    def copy(label: str) -> None:
        write(source, "orders", label)
        mirror.check_copy("orders")

    url = f"http://127.0.0.1:{serve(context, issue_token).server_port}/token"
    write_login(context, target, "oauth", address, url)
    mirror.create("--credentials", "oauth", address=address)
    copy("with the first token")
    check_equal(len(requests), 1, "the token requests of all connections")

    response = {"error": "temporarily_unavailable"}
    write_login(context, target, "oauth", address, url)  # a new file with the same content
    restart(source[1])
    copy("while the issuer fails")

    authority = context.dir / "root.pem"
    trusted = authority.read_text()
    openssl("req", "-x509", "-key", key.file, "-subj", "/CN=other", "-out", str(authority))
    restart(source[1])
    mirror.await_source_error("not trusted")
    authority.write_text(trusted)
    copy("with the restored CA certificate")
    check_equal(len(requests), 1, "the token requests while the credentials file is unchanged")

    response = {"access_token": key.token("mirror", EXPIRED), "expires_in": 3600}
    write_login(context, target, "oauth", address, url, "another-secret")
    restart(source[1])
    mirror.await_source_error("invalid_token")
    check(requests[-1] != requests[0], "the node still sends the old client secret")
    response = {"access_token": key.token("mirror", 3600), "expires_in": 3600}
    copy("after a rejected token")

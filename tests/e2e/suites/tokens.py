"""Clients log in by tokens of an issuer, which is this test itself: for as long as a token holds, and by keys that change."""

import base64
import json
import ssl
import subprocess
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import unquote

from harness.cases import Context, Skip, check, check_equal, eventually, test
from harness.programs import kafka_tool, python_program
from harness.protocol import ProtocolError, RawClient
from harness.server import Escd
from suites.clients import kafka_python
from suites.logins import LOGIN_FAILED, MECHANISMS, OK, change, login_code, run
from suites.secure import make_certificate, openssl

ISSUER, AUDIENCE = "https://id.example", "events"
INVALID = b'{"status":"invalid_token"}'
CONFIRMED = b"\1"
LONG, SHORT = 600, 15  # seconds


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Key:
    def __init__(self, directory: Path, name: str) -> None:
        self.name, self.file = name, str(directory / f"{name}.pem")
        openssl("genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048", "-out", self.file)

    def jwk(self) -> dict[str, str]:
        done = subprocess.run(["openssl", "rsa", "-in", self.file, "-noout", "-modulus"], capture_output=True, text=True, check=True)
        modulus = bytes.fromhex(done.stdout.strip().removeprefix("Modulus="))
        return {"kty": "RSA", "kid": self.name, "use": "sig", "alg": "RS256", "n": base64url(modulus), "e": "AQAB"}

    def token(self, user: str, seconds: int = LONG, **claims: object) -> str:
        now = int(time.time())
        said = {"iss": ISSUER, "aud": AUDIENCE, "sub": user, "scope": "events", "iat": now, "exp": now + seconds, **claims}
        text = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256", "typ": "JWT", "kid": self.name}, said))
        done = subprocess.run(["openssl", "dgst", "-sha256", "-sign", self.file], input=text.encode(), capture_output=True, check=True)
        return f"{text}.{base64url(done.stdout)}"


def serve(context: Context, answer: Callable[[BaseHTTPRequestHandler], object], certificate: dict[str, str] | None = None) -> ThreadingHTTPServer:
    """Answers with JSON on a loopback port of its own, by HTTPS where there is a certificate."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def reply(self) -> None:
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            body = json.dumps(answer(self)).encode()
            # Kubernetes serves its keys only with this media type.
            acceptable = self.path != "/keys" or "application/jwk-set+json" in self.headers.get("Accept", "")
            self.send_response(200 if acceptable else 406)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = reply  # noqa: N815

        def log_message(self, format: str, *args: object) -> None:  # noqa: A002
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.daemon_threads = True
    if certificate is not None:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate["certificate"], certificate["key"])
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    context.defer(server.server_close)
    return server


def settings(*keys: str) -> list[str]:
    wanted = ["kafka.login=true", f"oauth.issuer={ISSUER}", f"oauth.audience={AUDIENCE}", *keys]
    return [word for key in wanted for word in ("--set", key)]


def start_with_file(context: Context, key: Key, *more: str) -> Escd:
    file = context.dir / "keys.json"
    file.write_text(json.dumps({"keys": [key.jwk()]}))
    server: Escd = context.start(*settings(f"oauth.jwks_file={file}", *more))
    return server


def bring(client: RawClient, token: str) -> tuple[int, int]:
    """The error code, once the client has confirmed a refusal, and for how many ms the login holds."""
    check_equal(client.call("SaslHandshake", 1, {"mechanism": "OAUTHBEARER"})["error_code"], OK, "the mechanism is offered")
    answer = client.call("SaslAuthenticate", 1, {"auth_bytes": f"n,,\1auth=Bearer {token}\1\1".encode()})
    if answer["auth_bytes"] == INVALID:
        check_equal(answer["error_code"], OK, "the reason of a refusal comes first")
        answer = client.call("SaslAuthenticate", 1, {"auth_bytes": CONFIRMED})
    return answer["error_code"], answer["session_lifetime_ms"]


def code_for(server: Escd, token: str) -> int | None:
    """None: the node could not judge."""
    try:
        with RawClient(server.port) as client:
            return bring(client, token)[0]
    except (OSError, ProtocolError):
        return None


# --- stock clients --------------------------------------------------------------------------------------


def use_java(context: Context, server: Escd, endpoint: str) -> None:
    """Which wants its endpoints allowed, since Kafka 4."""
    package = "org.apache.kafka.common.security.oauthbearer"
    config = context.dir / "token.properties"
    config.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n"
                      f"sasl.login.callback.handler.class={package}.OAuthBearerLoginCallbackHandler\n"
                      f"sasl.oauthbearer.token.endpoint.url={endpoint}\n"
                      f'sasl.jaas.config={package}.OAuthBearerLoginModule required clientId="java" clientSecret="secret";\n')

    def tool(name: str) -> list[str]:
        java, *rest = kafka_tool(name)
        return [java, f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={endpoint}", *rest, "--bootstrap-server", server.bootstrap,
                "--command-config", str(config), "--topic", "java"]

    run(tool("ConsoleProducer"), "by a token\n")
    told = run([*tool("consumer.ConsoleConsumer"), "--from-beginning", "--max-messages", "1"])
    check_equal(told.strip(), "by a token", "what Java reads after a login by a token")


@test(timeout=300)
def stock_clients_log_in_and_renew_their_tokens(context: Context) -> None:
    key = Key(context.dir, "first")
    server = start_with_file(context, key, "audit.log=true", "log.level=error")

    def issue(request: BaseHTTPRequestHandler) -> object:
        """By the name that the client gives; whoever asks for short ones has to come again."""
        scheme, _, told = request.headers.get("Authorization", "").partition(" ")
        user = unquote(base64.b64decode(told).decode().partition(":")[0]) if scheme.lower() == "basic" else "unknown"
        seconds = SHORT if request.path == "/short" else LONG
        return {"access_token": key.token(user, seconds), "token_type": "Bearer", "expires_in": seconds}

    port = serve(context, issue).server_port
    missing = []
    try:
        program = [*python_program("bring_token.py"), server.bootstrap, "librdkafka", f"http://127.0.0.1:{port}/short", str(2 * SHORT)]
        written, read = run(program).split()
        check(int(written) > 0, "nothing was written")
        check_equal(read, written, "events that librdkafka has written and read by several tokens")
        check(server.wait_log("audit act=login result=done principal=User:librdkafka"), f"no audit: {server.log_tail()}")
    except Skip as reason:
        missing.append(f"librdkafka: {reason}")
    try:
        use_java(context, server, f"http://127.0.0.1:{port}/long")
        check(server.wait_log("audit act=create_topic result=done principal=User:java"), f"no audit: {server.log_tail()}")
    except Skip as reason:
        missing.append(f"Java: {reason}")
    if missing:
        raise Skip("; ".join(missing))


@test()
def debians_kafka_python_authenticates_by_every_mechanism(context: Context) -> None:
    """Version 2.0.2 knows only SaslHandshake 0."""
    key = Key(context.dir, "first")
    server = start_with_file(context, key)
    change(server, context, "create", "ann", password="secret")
    token = key.token("system:serviceaccount:shop:billing")
    for offset, mechanism in enumerate([*MECHANISMS, "OAUTHBEARER"]):
        check_equal(kafka_python("log_in", server.bootstrap, mechanism, token), [str(offset)], f"the offset of a record sent after {mechanism}")


# --- one node -------------------------------------------------------------------------------------------


@test()
def a_login_ends_with_its_token(context: Context) -> None:
    key = Key(context.dir, "first")
    server = start_with_file(context, key)
    with RawClient(server.port) as renews, RawClient(server.port) as forgets:
        for client in (renews, forgets):
            code, lifetime = bring(client, key.token("ann", SHORT))
            check_equal(code, OK, "a good token")
            check(0 < lifetime <= SHORT * 1000, f"the login holds for {lifetime} ms")
            client.metadata(None)
        check_equal(bring(renews, key.token("ann"))[0], OK, "a new token on the same connection")

        def is_over() -> bool:
            try:
                forgets.metadata(None)
            except (OSError, ProtocolError):
                return True
            return False

        eventually(is_over, 4 * SHORT, what="a client is served no more whose token has ended")
        renews.metadata(None)
        check_equal(bring(renews, key.token("bob"))[0], LOGIN_FAILED, "the token of another user on this connection")


@test()
def other_tokens_are_refused_and_the_log_says_why(context: Context) -> None:
    key = Key(context.dir, "first")
    server = start_with_file(context, key)
    change(server, context, "create", "root", "--administrator", password="secret")
    for token, cause in ((key.token("ann", -60), "the token has expired"),
                         (key.token("ann", aud="mail"), "match oauth.audience"),
                         (key.token("ann", iss="https://id.example.org"), "match oauth.issuer"),
                         (key.token("root"), "belongs to a local user"),
                         ("nonsense", "not a signed JWT")):
        check_equal(code_for(server, token), LOGIN_FAILED, cause)
        check(server.wait_log(f"login_failed .*{cause}"), f"the log does not say '{cause}': {server.log_tail()}")
    check_equal(code_for(server, Key(context.dir, "other").token("ann")), LOGIN_FAILED, "a token by a key that the issuer lacks")
    check(server.wait_log("login_failed .*no RS256 key .*other"), f"the log does not name the key: {server.log_tail()}")
    elsewhere = context.dir / "elsewhere"
    elsewhere.mkdir()
    check_equal(code_for(server, Key(elsewhere, "first").token("ann")), LOGIN_FAILED, "a token by a key of the same name")
    check_equal(code_for(server, key.token("ann")), OK, "a good token")


@test(timeout=300)
def keys_come_from_the_issuer_and_stay_while_it_is_away(context: Context) -> None:
    certificate = make_certificate(context.dir, "issuer")
    keys = [Key(context.dir, "first")]
    issuer = serve(context, lambda _: {"keys": [*(key.jwk() for key in keys), {"kid": "odd", "kty": "OKP", "crv": "Ed448"}]}, certificate)
    told = settings(f"oauth.jwks_url=https://127.0.0.1:{issuer.server_port}/keys")
    trust = {"SSL_CERT_FILE": certificate["ca"]}
    server = context.start(*told, env=trust)
    eventually(lambda: code_for(server, keys[0].token("ann")) == OK, what="the keys of the issuer are there")
    keys.append(Key(context.dir, "second"))
    eventually(lambda: code_for(server, keys[1].token("ann")) == OK, 45, what="a new key of the issuer is there")
    check(server.wait_log("issuer_key_skipped kid=odd"), f"the log does not name the skipped key: {server.log_tail()}")
    unknown = Key(context.dir, "unknown").token("ann")
    eventually(lambda: code_for(server, unknown) == LOGIN_FAILED, 45, what="a token by a key that the issuer lacks is rejected")

    check_equal(server.stop(), 0, "exit code")
    issuer.shutdown()
    issuer.server_close()
    server.start(*told, env=trust)
    for key in keys:
        check_equal(code_for(server, key.token("ann")), OK, "a login while the issuer is away")
    check_equal(code_for(server, unknown), None, "an unknown key may be valid while the issuer is away")
    change(server, context, "create", "root", "--administrator", password="secret")
    check_equal(login_code(server, "root", "secret"), OK, "an administrator who needs no issuer")
    check(server.wait_log("issuer_keys_missing"), f"the log does not say that the issuer is away: {server.log_tail()}")

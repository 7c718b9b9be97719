"""esctl and esc-bench authenticate with client certificates and OAuth tokens, and name the cause of a failure."""

import base64
import json
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs

from harness.cases import Context, check, check_equal, test
from harness.server import run_to_end
from suites.certificate_formats import EC_KEY, PASSWORD, issue, list_topics, make_authority, properties, start_mutual_tls, tool
from suites.tokens import Key, start_with_file

TLS = ("security.protocol=SSL", "ssl.ca.location=@root.pem")
OAUTH = ("security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER")
CREDENTIALS = ("sasl.oauthbearer.method=oidc", "sasl.oauthbearer.client.id=ann", "sasl.oauthbearer.client.secret=s3+cret",
               "sasl.oauthbearer.scope=read a&b")
ISSUER_CA = "https.ca.location=@root.pem"
URL = "sasl.oauthbearer.token.endpoint.url="


def fails_with(context: Context, port: int, cause: str, *lines: str) -> None:
    errors = list_topics(context, port, *lines)
    check(cause in errors and "majority" not in errors and "s3+cret" not in errors, f"expected '{cause}': {errors}")


def bench(context: Context, port: int, lines: list[str], *arguments: str) -> None:
    code, out, errors = run_to_end(context.program("esc-bench"), *arguments, "-b", f"127.0.0.1:{port}",
                                   "--command-config", properties(context, *lines))
    check_equal(code, 0, f"esc-bench {arguments[0]}: {out}{errors}")


def start_issuer(context: Context, key: Key, seconds: int) -> tuple[str, list[str]]:
    """Returns the setting that names the HTTPS token endpoint, and the list of the tokens that it issues."""
    issued: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:  # noqa: N802
            form = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
            known = self.headers["Authorization"] == "Basic " + base64.b64encode(b"ann:s3+cret").decode()
            granted = known and form == {"grant_type": ["client_credentials"], "scope": ["read a&b"]}
            if granted:
                issued.append(key.token("ann", seconds))
            # Without expires_in, the client has to follow the session lifetime that the server reports.
            body = json.dumps({"access_token": issued[-1]} if granted else {"error": "invalid_client"}).encode()
            self.send_response(200 if granted else 401)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, format: str, *args: object) -> None:  # noqa: A002
            pass

    make_authority(context)
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(context.dir / "leaf.chain", context.dir / "leaf.key")
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    context.defer(server.server_close)
    return f"{URL}https://127.0.0.1:{server.server_port}/token", issued


@test()
def client_certificates_work_and_failures_name_them(context: Context) -> None:
    make_authority(context)
    issue(context, "expired", days=0)
    issue(context, "unmapped")
    tool(context, f"openssl req -x509 {EC_KEY} -nodes -keyout foreign.key -out foreign.chain -subj /CN=leaf")
    _, port = start_mutual_tls(context, "--set=tls.principal_rules=RULE:^CN=(leaf)$/$1/",
                               certificate="leaf.chain", key="leaf.key", client_ca="root.pem")
    chain, key = ((context.dir / name).read_text().strip() for name in ("leaf.chain", "leaf.key"))
    store = ["ssl.keystore.location=@leaf.p12", f"ssl.keystore.password={PASSWORD}"]
    java = [line.replace("\n", " \\\n  ") for line in ("ssl.keystore.type=PEM", f"ssl.keystore.certificate.chain={chain}", f"ssl.keystore.key={key}")]
    librdkafka = [line.replace("\n", "\\n") for line in (f"ssl.certificate.pem={chain}", f"ssl.key.pem={key}")]
    for lines in (store, java, librdkafka):
        check_equal(list_topics(context, port, *TLS, *lines), "", lines[0])
    bench(context, port, [*TLS, *store], "produce", "--records", "100", "--warm-up", "0")

    fails_with(context, port, "If the listener requires TLS")
    fails_with(context, port, "requires a TLS client certificate", *TLS)
    fails_with(context, port, "check the password", *TLS, store[0], "ssl.keystore.password=wrong")
    fails_with(context, port, "does not match the certificate", *TLS, "ssl.certificate.location=@leaf.chain", "ssl.key.location=@foreign.key")
    for name, cause in (("foreign", "unknown ca"), ("expired", "certificate expired"), ("unmapped", "tls.principal_rules"),
                        ("missing", "cannot read")):
        fails_with(context, port, cause, *TLS, f"ssl.certificate.location=@{name}.chain", f"ssl.key.location=@{name}.key")


@test()
def tokens_come_from_an_endpoint_or_a_file_and_failures_name_them(context: Context) -> None:
    key = Key(context.dir, "signing")
    port = start_with_file(context, key).port
    assert port is not None
    endpoint, issued = start_issuer(context, key, 600)
    jaas = 'sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ssl.truststore.location="@root.pem"'
    for lines in ([*CREDENTIALS, ISSUER_CA, "sasl.oauthbearer.extensions=pool=a,zone=b"],
                  [f'{jaas} clientId="ann" clientSecret="s3+cret" scope="read a&b" extension_pool="a";'],
                  [f"{jaas};", *(line.replace(".client.", ".client.credentials.client.") for line in CREDENTIALS[1:])]):
        check_equal(list_topics(context, port, *OAUTH, endpoint, *lines), "", lines[0])
    check_equal(len(issued), 3, "token requests of three commands")
    (context.dir / "a token").write_text(key.token("ann") + "\n")
    for url in ("file:@a token", "file://@a%20token"):
        check_equal(list_topics(context, port, *OAUTH, URL + url), "", url)

    (context.dir / "expired").write_text(key.token("ann", -600))
    fails_with(context, port, "cannot authenticate to", *OAUTH, f"{URL}file:@expired")
    fails_with(context, port, "cannot get an OAuth token", *OAUTH, f"{URL}file:@missing")
    fails_with(context, port, "expected only the token", *OAUTH, f"{URL}file:@keys.json")
    fails_with(context, port, "https.ca.location", *OAUTH, endpoint, *CREDENTIALS)
    fails_with(context, port, "401: invalid_client", *OAUTH, endpoint, *CREDENTIALS, ISSUER_CA, "sasl.oauthbearer.client.id=bob")
    fails_with(context, port, "requires authentication")


@test()
def a_benchmark_outlasts_its_token(context: Context) -> None:
    key = Key(context.dir, "signing")
    server = start_with_file(context, key)
    assert server.port is not None
    endpoint, issued = start_issuer(context, key, 10)
    lines, acks = [*OAUTH, endpoint, *CREDENTIALS, ISSUER_CA], str(context.dir / "acks")
    bench(context, server.port, lines, "e2e", "--rate", "50", "--connections", "2", "--duration", "12", "--warm-up", "0", "--ack-log", acks)
    check(len(issued) >= 2, "the token was not renewed")
    check("client_closed" not in server.log(), server.log_tail())
    bench(context, server.port, lines, "verify", "--ack-log", acks)

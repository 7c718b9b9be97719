"""Users log in to the console through real OpenID providers, in Chromium."""

import re
import uuid
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from harness.browser import browser, check_accessible, page, picture
from harness.cases import Context, check, check_equal, eventually, test
from harness.programs import ROOT
from harness.providers import SECRET, Keycloak, OidcProvider, forward_proxy
from harness.server import Escd
from harness.web import Web, web_port
from suites import proxies
from suites.bearer_tokens import start_cluster, with_token
from suites.console import DESK, PHONE, fits
from suites.console_logins import CONSOLE, names
from suites.logins import OK, change
from suites.secure import make_certificate
from suites.tokens import code_for

# 200 group ids, the most that Microsoft Entra ID puts into a token, do not fit into one cookie.
ACCOUNTS = {"ann": ["dev", *(str(uuid.UUID(int=number)) for number in range(200)), "interns"], "olga": ["ops"], "job": ["dev"]}


def console_of(node: Escd) -> str:
    return f"http://127.0.0.1:{web_port(node)}/"


def window(running: Any, console: str, *providers: Any, **options: Any) -> Any:
    issuers = tuple(f"https://localhost:{provider.port}/" for provider in providers)
    return page(running, console, issuers, ignore_https_errors=True, **options)


def choose(opened: Any, provider: Any) -> None:
    opened.get_by_role("button", name=f"Log in with {provider.name}").click()


def cookies_of(opened: Any) -> str:
    return "; ".join(f"{each['name']}={each['value']}" for each in opened.context.cookies() if "escd-" in each["name"])


def log_in(opened: Any, provider: Any, user: str) -> str:
    """Returns the Cookie header of the session."""
    choose(opened, provider)
    provider.log_in(opened, user)
    if opened.viewport_size == PHONE:
        opened.get_by_role("button", name="Menu").click()
    opened.get_by_role("button", name="Log out").wait_for()
    return cookies_of(opened)


def node_arguments(context: Context, oauth: str) -> list[str]:
    config = context.dir / "escd.toml"
    config.write_text(f"[kafka]\nlogin = true\n[admin]\nlisten = '127.0.0.1:0'\n[oauth]\n{oauth}")
    return ["--config", str(config)]


def check_provider(context: Context, provider: Any, **token_request: str) -> None:
    """A login gives the ACLs of the user's groups on all nodes, and a logout ends it on all nodes."""
    proxy, proxy_log = forward_proxy(context, provider.port)
    cluster = start_cluster(context, provider.settings(**proxy))
    console = console_of(cluster[1])
    provider.start([console], ACCOUNTS)
    with browser() as running:
        with window(running, console, provider, viewport=DESK) as opened:
            opened.goto(f"{console}#/topics")
            ann = log_in(opened, provider, "ann")
            opened.get_by_role("link", name="orders").wait_for()
            check_equal(opened.url, f"{console}#/topics", "the page after the login")
            check_equal(opened.evaluate("document.cookie"), "", "the cookies that scripts can read")
            for node in cluster.nodes:
                check_equal(names(Web(web_port(node)), Cookie=ann), ["orders"], f"the topics of ann at node {node.number}")
            opened.get_by_role("button", name="Log out").click()
            opened.get_by_role("heading", name="Log in").wait_for()
            eventually(lambda: len(cookies_of(opened)) < 100, what="the logout removes every cookie of the session")
        change(cluster[1], context, "create", "billing", "--add-group", "dev", "--add-group", "interns", password="pw")
        with window(running, console, provider, viewport=DESK) as opened:
            olga = log_in(opened, provider, "olga")
            opened.get_by_role("link", name="Access").click()
            opened.get_by_role("row").filter(has_text="billing").first.wait_for()
            picture(context, opened, "access")
    token = provider.access_token(**token_request)
    for node in cluster.nodes:
        eventually(lambda node=node: code_for(node, token) == OK, what="a Kafka client authenticates with a discovered key")
        check_equal(names(with_token(node, token)), ["orders", "salaries"], "the topics of an access token")
    check(f"CONNECT localhost:{provider.port}" in proxy_log.read_text(), "the nodes have not used the proxy")

    cluster.stop_all()
    cluster.start()
    for node in cluster.nodes:
        web = Web(web_port(node))
        eventually(lambda web=web: web.ask("GET", "/api/users", Cookie=olga).status == 200, what="a session survives a restart")
        check_equal(web.ask("GET", "/api/topics", Cookie=ann).status, 401, "a copy of a session that has ended")
        check(SECRET not in node.log(since_start=False), "the log has the client secret")
    node.stop()
    node.config.write_text(node.config.read_text().replace("[oauth]\n", "[oauth]\nprefix = 'new:'\n"))
    node.spawn()
    node.wait_ready()
    check_equal(Web(web_port(node)).ask("GET", "/api/users", Cookie=olga).status, 401, "a session after a change of the issuer's prefix")


@test(timeout=300)
def works_with_oidc_provider(context: Context) -> None:
    check_provider(context, OidcProvider(context, "Company", make_certificate(context.dir)), resource="urn:events")


@test(timeout=900, long_only=True)
def works_with_keycloak(context: Context) -> None:
    check_provider(context, Keycloak(context, "Keycloak", make_certificate(context.dir)))


@test(timeout=300)
def two_issuers_work_behind_a_reverse_proxy(context: Context) -> None:
    """One takes the secret in the body. The other has a public client, and puts all claims into the ID token."""
    company, partner = (OidcProvider(context, name, make_certificate(context.dir, name)) for name in ("Company", "Partner"))
    oauth = f"{company.settings()}[[oauth.issuers]]\n{partner.settings(prefix='partner:', client_secret_file='', audience='')}"
    buffers, = re.findall("`(proxy_buffer_size .*)`", (ROOT / "docs/reference/security.md").read_text(encoding="utf-8"))
    front = proxies.start(context, proxies.nginx, buffers + proxies.lines_for("nginx"), *node_arguments(context, oauth))
    console = f"{front.address}/"
    company.start([console], ACCOUNTS, "client_secret_post")
    partner.start([console], ACCOUNTS, "none", conformIdTokenClaims=False)
    with browser() as running:
        for provider, user in ((company, "ann"), (partner, "partner:ann")):
            with window(running, console, provider, viewport=PHONE) as opened:
                opened.get_by_role("heading", name="Log in").wait_for()
                check_accessible(opened)
                fits(opened)
                picture(context, opened, "login")
                session = log_in(opened, provider, "ann")
                check_equal(front.web.get(f"{proxies.BELOW}/api/session", Cookie=session)["user"], user, "the user")


@test(timeout=300)
def a_code_works_once_in_its_own_browser_at_any_node(context: Context) -> None:
    certificate = make_certificate(context.dir)
    provider, other = OidcProvider(context, "Company", certificate), OidcProvider(context, "Other", certificate)
    cluster = start_cluster(context, f"session_ms = '15s'\n{provider.settings()}[[oauth.issuers]]\n{other.settings()}")
    console, first, second = console_of(cluster[1]), Web(web_port(cluster[1])), Web(web_port(cluster[2]))
    provider.start([console], ACCOUNTS)

    def begin(**fields: str) -> tuple[str, str]:
        response = first.ask("POST", "/api/session/sso/company/begin", {"page": console}, **CONSOLE, **fields)
        check_equal(response.status, 200, response.body)
        return response.json["url"], response.fields["set-cookie"].partition(";")[0]

    url, cookie = begin()
    with browser() as running, window(running, console, provider) as opened:
        opened.goto(url)
        with opened.expect_request("**/finish") as request:
            provider.log_in(opened, "olga")
        opened.get_by_text("did not start in this browser").wait_for()
        body = request.value.post_data_json

    def finish(issuer: str = "company", cookie: str = cookie, **changed: str) -> Any:
        return second.ask("POST", f"/api/session/sso/{issuer}/finish", body | changed, Cookie=cookie, **CONSOLE)

    for response in (finish(cookie=begin()[1]), finish("other"), finish(page="http://localhost/"), finish(state="9" + body["state"])):
        check(response.status == 401 and b"did not start in this browser" in response.body, f"a foreign state: {response}")
    check_equal(second.ask("POST", "/api/session/sso/company/finish", body, Cookie=cookie).status, 403, "a request from another page")
    another_state = dict(parse_qsl(urlsplit(begin(Cookie=cookie)[0]).query))["state"]
    check(b"invalid_grant" in finish(state=another_state).body, "PKCE lets a code pass in another login")
    session = finish().fields["set-cookie"].partition(";")[0]
    check_equal(first.get("/api/session", Cookie=session)["user"], "olga", "the user")
    check(b"invalid_grant" in finish().body, "a code works twice")
    eventually(lambda: first.ask("GET", "/topics", Cookie=session).status == 401, 60, what="the session expires")


@test(timeout=300)
def the_login_page_explains_failures_and_recovers_without_a_restart(context: Context) -> None:
    provider = OidcProvider(context, "Company", make_certificate(context.dir))
    provider.secret_file.write_text("wrong")
    tls = f"[tls]\ncertificate_file = '{provider.certificate['certificate']}'\nkey_file = '{provider.certificate['key']}'\n"
    node = context.start(*node_arguments(context, provider.settings() + tls), "--set", "admin.tls=true")
    console = console_of(node).replace("http:", "https:")
    with browser() as running, window(running, console, provider, viewport=DESK) as opened:
        choose(opened, provider)
        opened.get_by_text("issuer_keys_missing").wait_for()
        check(node.wait_log("issuer_keys_missing .*oauth.issuer: .*openid-configuration"), node.log_tail())
        provider.start([console], ACCOUNTS)
        choose(opened, provider)
        opened.get_by_role("link", name="Cancel").click()
        opened.get_by_text("the issuer rejected the login: access_denied").wait_for()
        choose(opened, provider)
        provider.log_in(opened, "olga")
        opened.get_by_text("Check client_id and client_secret_file").wait_for()
        picture(context, opened, "wrong-secret")
        check(node.wait_log("login_failed .*invalid_client"), node.log_tail())

        def logs_in() -> bool:
            with opened.expect_response("**/finish") as response:
                choose(opened, provider)
            return bool(response.value.ok)

        provider.secret_file.write_text(SECRET)
        eventually(logs_in, 60, 1, "the node uses the corrected secret")
        provider.stop()
        opened.reload()
        opened.get_by_role("button", name="Log out").click()
        provider.start([console], ACCOUNTS)  # with a new signing key
        log_in(opened, provider, "ann")

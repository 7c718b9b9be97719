"""A connection moves to the data core that serves its requests, and the client notices nothing."""

import itertools
import json
import ssl
import time
from collections.abc import Callable

from harness.cases import Context, check, check_equal, eventually, test
from harness.protocol import ProtocolError, RawClient, produce_body
from harness.records import batch_of
from harness.server import free_ports
from suites.fetch_sessions import fetch, told
from suites.logins import OK, change, esctl
from suites.ops import admin_port, scrape
from suites.secure import make_certificate
from suites.tokens import AUDIENCE, ISSUER, SHORT, Key, bring

PASSWORD = "a long enough password"
IN_FLIGHT = 5


class TwoCores:
    """A node with two data cores, each of which has one partition of topic t. Its TLS listener requires authentication."""

    def __init__(self, context: Context, *settings: str) -> None:
        self.files, self.client_files = make_certificate(context.dir), make_certificate(context.dir, "client")
        (self.tls_port,) = free_ports(1)
        keys = [f"tls.certificate_file={self.files['certificate']}", f"tls.key_file={self.files['key']}",
                f"tls.client_ca_file={self.client_files['ca']}", "tls.principal_rules=RULE:^.*$/ann/",
                f"kafka.listeners=tls=127.0.0.1:{self.tls_port}/tls/login/certificates=accept", *settings]
        self.server = context.start("--cores", "2", "--raft-groups", "2", "--admin", "127.0.0.1:0", *(f"--set={key}" for key in keys))
        with self.server.connect() as client:
            check_equal(client.create_topic("t", 2)["error_code"], OK, "creating the topic")

    def connect_tls(self, with_certificate: bool = False) -> RawClient:
        tls = ssl.create_default_context(cafile=self.files["ca"])
        if with_certificate:
            tls.load_cert_chain(self.client_files["certificate"], self.client_files["key"])
        client = RawClient(self.tls_port)
        client.socket = tls.wrap_socket(client.socket, server_hostname="127.0.0.1")
        return client

    def metric(self, name: str) -> float:
        return float(scrape(admin_port(self.server)).total(name))

    def move(self, use: Callable[[int], None]) -> int:
        """Calls `use` with one partition at a time until a connection has moved, and returns that partition."""
        before = self.metric("esc_connections_moved_total")
        for partition in (0, 1) * 4:
            for _ in range(25):  # more than two windows
                for _ in range(10):
                    use(partition)
                if self.metric("esc_connections_moved_total") > before:
                    use(partition)
                    return partition
                time.sleep(0.1)
        raise AssertionError("no connection has moved")

    def move_producer(self, client: RawClient) -> None:
        """Pipelines idempotent batches across a move. Some of them span several receive buffers."""
        producer = client.call("InitProducerId", 1, {"transactional_id": None, "transaction_timeout_ms": 0})["producer_id"]
        sent = [0, 0]
        ends = client.list_ends("t", [0, 1])

        def receive() -> None:
            result = client.receive()["topics"][0]["partitions"][0]
            check_equal((result["error_code"], result["base_offset"]), (OK, ends[result["index"]]), "the result of a batch")
            ends[result["index"]] += 1

        def produce(partition: int) -> None:
            value = bytes(100_000 if sent[partition] % 7 == 0 else 100)
            batch = batch_of([value], producer_id=producer, producer_epoch=0, base_sequence=sent[partition])
            client.send("Produce", 9, produce_body("t", partition, batch))
            sent[partition] += 1
            if len(client.expected) == IN_FLIGHT:
                receive()

        self.move(produce)
        while client.expected:
            receive()


@test()
def a_producer_keeps_its_order_and_its_quota(context: Context) -> None:
    node = TwoCores(context)
    esctl(context, "--bootstrap", node.server.bootstrap, "quota", "set", "--client-id", "raw-e2e", "consumer_byte_rate=10000")
    with node.server.connect() as client:
        node.move_producer(client)
        check(fetch(client, 0, -1, {0: 0})["throttle_time_ms"] > 0, "the moved connection is not throttled")
        check_equal(node.server.stop(), 0, "the exit code")


@test()
def a_consumer_keeps_its_fetch_session(context: Context) -> None:
    node = TwoCores(context)
    with node.server.connect() as client, node.server.connect() as producer:
        current, session, epochs = -1, 0, itertools.count(1)

        def poll(partition: int) -> None:
            nonlocal current, session, epochs
            if partition != current:
                current, session, epochs = partition, fetch(client, 0, 0, {partition: 0})["session_id"], itertools.count(1)
            response = fetch(client, session, next(epochs), {}, max_wait_ms=2, min_bytes=1)
            check_equal((response["error_code"], told(response)), (OK, []), "an incremental fetch without changes")

        partition = node.move(poll)
        producer.produce("t", partition, batch_of([b"x"]))
        check_equal(told(fetch(client, session, next(epochs), {})), [partition], "the partitions that have changed")
        check_equal(node.metric("esc_fetch_sessions"), 1, "fetch sessions")
    eventually(lambda: node.metric("esc_fetch_sessions") == 0, what="the session ends with its connection")


@test()
def locking_a_user_closes_moved_sasl_and_mtls_connections(context: Context) -> None:
    node = TwoCores(context)
    change(node.server, context, "create", "ann", password=PASSWORD)
    with node.connect_tls() as by_password, node.connect_tls(with_certificate=True) as by_certificate:
        check_equal(by_password.log_in("ann", PASSWORD), OK, "authentication")
        node.move_producer(by_password)
        node.move_producer(by_certificate)
        change(node.server, context, "alter", "ann", "--lock")
        check(by_password.closed_by_server(), "the SASL connection stays open")
        check(by_certificate.closed_by_server(), "the mTLS connection stays open")


@test(timeout=240)
def an_expired_token_closes_a_moved_connection(context: Context) -> None:
    key, keys = Key(context.dir, "issuer"), context.dir / "keys.json"
    keys.write_text(json.dumps({"keys": [key.jwk()]}))
    node = TwoCores(context, f"oauth.issuer={ISSUER}", f"oauth.audience={AUDIENCE}", f"oauth.jwks_file={keys}")
    with node.connect_tls() as client:
        renew_at = 0.0

        def poll(partition: int) -> None:
            """Renews the token until the move, which may take long on a slow machine."""
            nonlocal renew_at
            if time.monotonic() >= renew_at and node.metric("esc_connections_moved_total") == 0:
                renew_at = time.monotonic() + 2
                check_equal(bring(client, key.token("bob", SHORT))[0], OK, "authentication")
            check_equal(fetch(client, 0, -1, {partition: 0})["error_code"], OK, "a fetch")

        def is_closed() -> bool:
            try:
                client.metadata([])
            except (OSError, ProtocolError):
                return True
            return False

        node.move(poll)
        eventually(is_closed, 4 * SHORT, what="the connection closes")
        check(node.server.wait_log("token or old password has expired"), f"the cause is not logged: {node.server.log_tail()}")

"""A node's HTTP server reaches the other nodes when kafka.listen has TLS, also while the nodes are configured differently."""

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import SECRET, STEADY, Cluster
from harness.web import Web, web_port
from suites.certificate_formats import make_authority
from suites.logins import ADMIN, change

PASSWORD = "correct horse"


@test()
def rest_works_at_nodes_that_differ_in_tls_client_certificates_and_secret(context: Context) -> None:
    make_authority(context)
    files = f"[tls]\ncertificate_file = '{context.dir}/leaf.chain'\nkey_file = '{context.dir}/leaf.key'\nclient_ca_file = '{context.dir}/root.pem'\n"
    cluster = Cluster(context, tuning=f"{files}{ADMIN}tls = true\n{STEADY}").start()
    cluster.create_topic("orders", 3)
    change(cluster[1], context, "create", "ann", "--administrator", password=PASSWORD)
    changes = {1: ("--set=kafka.tls=true", "--set=kafka.certificates=require", "--set=kafka.mechanisms="), 2: ("--set=kafka.tls=true",), 3: ()}
    for node in cluster.nodes:
        check_equal(node.stop(), 0, "exit code")
        node.needs_login = True
    previous = context.dir / "previous"
    previous.write_text(SECRET)
    previous.chmod(0o600)
    secrets = f"secret = 'new {SECRET}'\nprevious_secret_file = '{previous}'"
    cluster[2].config.write_text(cluster[2].config.read_text().replace(f"secret = '{SECRET}'", secrets))
    for node in cluster.nodes:
        node.spawn("--set=kafka.login=true", *changes[node.number])
    webs = [Web(web_port(node), ca=str(context.dir / "root.pem"), login=("ann", PASSWORD)) for node in cluster.nodes]

    for number, web in enumerate(webs):
        eventually(lambda web=web: web.ask("GET", "/topics").status == 200, 60, what="the node checks a password")
        for node in cluster.nodes:  # only that node has its configuration
            configs = web.get(f"/v3/clusters/e2e/brokers/{node.number}/configs")["data"]
            check_equal([each["value"] for each in configs if each["name"] == "kafka.tls"], ["true" if changes[node.number] else "false"])
        answer = web.post("/topics/orders", {"records": [{"value": number, "partition": each} for each in range(3)]},
                          kind="application/vnd.kafka.json.v2+json")
        check_equal([each["offset"] for each in answer["offsets"]], [number] * 3, "offsets")

    # Node 3 relays these requests to the HTTP port of node 1, with the pre-shared key.
    target = "/consumers/g/instances/one"
    webs[0].post("/consumers/g", {"name": "one", "format": "json", "auto.offset.reset": "earliest"})
    webs[2].post(f"{target}/assignments", {"partitions": [{"topic": "orders", "partition": 0}]}, 204)
    records = eventually(lambda: webs[2].get(f"{target}/records?timeout=1000"), what="records through another node")
    check_equal(records[0]["value"], 0, "the first record")
    check("login_failed" not in cluster[2].log(), "a node's authentication has failed")

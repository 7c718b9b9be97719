"""REST v3 as programs use it that were generated from Confluent's public API file, and what they are told when they err."""

import json
import subprocess

from harness.cases import Context, check, check_equal, test
from harness.programs import go_program
from harness.web import Answer, Web, path, web_port

TEXT = "application/vnd.kafka.text.v2+json"


def start(context: Context) -> tuple[Web, str]:
    """A node, and where its cluster is."""
    web = Web(web_port(context.start("--admin", "127.0.0.1:0")))
    return web, path("v3", "clusters", web.get("/v3/clusters")["data"][0]["cluster_id"])


@test()
def a_generated_client_does_a_days_work(context: Context) -> None:
    web, _ = start(context)
    web.post("/topics/orders", {"records": [{"value": str(number), "partition": 0} for number in range(5)]}, kind=TEXT)
    web.post("/consumers/billing", {"name": "one"})
    done = {"topic": "orders", "partition": 0, "offset": 1}
    web.post("/consumers/billing/instances/one/offsets", {"offsets": [done]})
    program = [*go_program("rest"), f"http://127.0.0.1:{web.port}", "made", "billing"]
    ended = subprocess.run(program, capture_output=True, text=True, timeout=60, check=False)
    check_equal(ended.returncode, 0, f"what it says: {ended.stderr}")
    check_equal(ended.stdout.splitlines(), [
        "made made 2 true", "stored 0 true", "stored 1 true", "max.message.bytes 2000", "all settings true true",
        "brokers, replicas, partitions 1 1 2", "groups 1 billing", "lag 3 1", "deleted 404 true"], "what it was told")


@test()
def a_topic_says_what_the_one_who_asks_may_do(context: Context) -> None:
    web, cluster = start(context)
    web.post(f"{cluster}/topics", {"topic_name": "orders"}, 201)
    check("authorized_operations" not in web.get(f"{cluster}/topics/orders"), "only who asks is told")
    allowed = web.get(f"{cluster}/topics/orders?include_authorized_operations=true")["authorized_operations"]
    check({"READ", "WRITE", "DELETE"} <= set(allowed), f"without rules everything is allowed: {allowed}")
    wrong = web.ask("GET", f"{cluster}/topics/orders/partitions/0/offset?offset_type=latest")
    check(wrong.status == 400 and "earliest_and_latest" in wrong.json["message"], f"{wrong}")


@test()
def each_event_of_a_long_body_is_answered(context: Context) -> None:
    web, cluster = start(context)
    records = f"{cluster}/topics/t/records"
    many = web.ask("POST", records, b'{"partition_id": 0, "value": {"data": 1}}' * 2500)
    check_equal([json.loads(line)["offset"] for line in many.body.splitlines()], list(range(2500)), "in their order")
    refused = web.ask("POST", records, b"{}" * 100_001)
    check_equal((refused.status, refused.json["error_code"]), (413, 413), "more events than a body may have")


@test()
def what_is_wrong_in_a_body_is_told_with_its_line_and_column(context: Context) -> None:
    web, cluster = start(context)
    records = f"{cluster}/topics/t/records"

    def told(answer: Answer, *words: str) -> None:
        check(answer.status in (400, 422) and all(word in answer.json["message"] for word in words), f"not {words}: {answer}")

    told(web.ask("POST", "/topics/t", b'{"records": [\n  {"value": "MQ=="},\n  {"vaule": "MQ=="}\n]}'), "records[1].vaule", "(line 3, column 4)")
    told(web.ask("POST", "/topics/t", b'{"records": [\n  {"value": "MQ=="},\n  {"value": "M"}\n]}'), "records[1].value", "(line 3, column 13)")
    told(web.ask("POST", "/topics/t", b'{"records": [\n  {"value": "MQ=="},\n]}'), "cannot be read as JSON", "(line 3, column 1)")
    told(web.ask("POST", f"{cluster}/topics", b'{\n  "topic_name": "t",\n  "partitions_count": "six"\n}'), "partitions_count", "(line 3, column 23)")
    told(web.ask("POST", "/consumers/g", b'{"format":\n "avro"}'), "format must be binary, json or text", "(line 2, column 2)")

    lines = b'{"value": {"data": 1}}\n{"value": {"dat": 2}}\n{"value": {"data": 3}}\n{"value": {"data": 4}\n'
    several = web.ask("POST", records, lines)
    answers = several.body.decode().splitlines()
    check_equal(len(answers), 4, f"an answer for each: {several.body!r}")
    check("(line 2, column 12)" in answers[1] and "(line 5, column 1)" in answers[3], f"counted from the first line on: {answers}")
    streamed = web.ask("POST", records, b"".join(b"%x\r\n%s\r\n" % (len(part), part) for part in (lines[:50], lines[50:])) + b"0\r\n\r\n",
                       Transfer_Encoding="chunked")
    check("(line 2, column 12)" in streamed.body.decode().splitlines()[1], f"in parts, too: {streamed.body!r}")
    entries = b'{"entries": [\n{"id": "a", "value": {"data": 1}},\n{"id": "b", "value": {"dat": 1}}]}'
    failed = web.post(f"{records}:batch", entries, 207)["failures"]
    check("(line 3, column 23)" in failed[0]["message"], f"in a batch: {failed}")

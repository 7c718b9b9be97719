"""The table of supported APIs in docs/reference/kafka-api.md is generated from a node's ApiVersions response.

After a change of the APIs: ESC_UPDATE_MANUAL=1 tests/e2e/run --filter api_table/
"""

import os
import re

from harness.cases import Context, check_equal, test
from harness.programs import ROOT
from harness.protocol import RawClient
from harness.schema import APIS

PAGE = ROOT / "docs/reference/kafka-api.md"
HEADER = "| Key | API | Versions |\n|---|---|---|\n"


def render_rows(advertised: list[dict[str, int]]) -> str:
    names = {api.key: api.name for api in APIS.values()}
    rows = ""
    for api in sorted(advertised, key=lambda api: api["key"]):
        versions = str(api["min"]) if api["min"] == api["max"] else f"{api['min']}-{api['max']}"
        rows += f"| {api['key']} | {names[api['key']]} | {versions} |\n"
    return rows


@test()
def the_manual_lists_the_advertised_apis(context: Context) -> None:
    server = context.start()
    with RawClient(server.port) as client:
        rows = render_rows(client.call("ApiVersions", 0)["apis"])
    server.stop()

    before, header, rest = PAGE.read_text().partition(HEADER)
    check_equal(header, HEADER, f"the header of the table in {PAGE.name}")
    after = re.sub(r"\A(\|.*\n)*", "", rest)
    if "ESC_UPDATE_MANUAL" in os.environ:
        PAGE.write_text(before + header + rows + after)
    else:
        check_equal(rest.removesuffix(after).splitlines(), rows.splitlines(), f"{PAGE.name}: run again with ESC_UPDATE_MANUAL=1")

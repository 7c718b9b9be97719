"""The current build opens each archive of data directories in tests/data, finds all of its contents, and continues with them."""

import re

from harness.archives import DATA, Archive
from harness.cases import Context, test

CONFIGURATIONS = ("printed-config", "secured")  # suites/kept_config.py tests these


def open_and_continue(context: Context, name: str) -> None:
    archive = Archive(context, name)
    cluster = archive.start()
    archive.verify()
    archive.finalize()
    archive.history.write("now")
    archive.resume()
    cluster.stop_all()
    archive.start()  # from the checkpoints of the current build
    archive.verify()
    cluster.stop_all()
    cluster.check_equal_replicas()


def register(name: str) -> None:
    def run(context: Context) -> None:
        open_and_continue(context, name)

    run.__name__ = re.sub(r"\W", "_", name)
    test(timeout=240)(run)


for path in sorted(DATA.glob("*/*.tar.xz")):
    if not path.name.startswith(CONFIGURATIONS):
        register(str(path.relative_to(DATA)).removesuffix(".tar.xz"))

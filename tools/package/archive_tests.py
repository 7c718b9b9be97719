"""The portable archive needs nothing that RHEL 9 or Ubuntu 22.04 lacks, and works when it is installed as the manual says."""

import platform
import re
import shutil
from collections.abc import Iterator
from functools import cache
from pathlib import Path

from machine import PACKAGES, ROOT, Unavailable, bare_root, output, started

# The libraries that both systems have, and the newest symbol versions in RHEL 9, which is the older one.
SYSTEM_LIBRARIES = {"ld-linux-x86-64.so.2", "ld-linux-aarch64.so.1", "libc.so.6", "libm.so.6", "libresolv.so.2", "libgcc_s.so.1",
                    "libstdc++.so.6", "libcrypto.so.3", "libssl.so.3"}
NEWEST_VERSIONS = {"GLIBC": (2, 34), "GLIBCXX": (3, 4, 29), "CXXABI": (1, 3, 13), "GCC": (11, 0), "OPENSSL": (3, 0, 0)}


@cache
def built_archive() -> Path:
    if platform.freedesktop_os_release().get("VERSION_CODENAME") != "bookworm":
        raise Unavailable("only Debian 12 builds a portable archive")
    return ROOT / output("tools/package/archive").splitlines()[-1]


def missing_requirements(file: Path, bundled: set[str]) -> Iterator[str]:
    headers = output("objdump", "--private-headers", file)
    yield from set(re.findall(r"^ +NEEDED +(\S+)", headers, re.MULTILINE)) - bundled - SYSTEM_LIBRARIES
    for library, versions in re.findall(r"required from (\S+):\n((?: +0x.*\n)+)", headers):
        for version in re.findall(r"(\S+)\n", versions) if library in SYSTEM_LIBRARIES else []:
            family, _, number = version.partition("_")   # GLIBC_PRIVATE and GLIBC_ABI_DT_RELR have no number
            if not re.fullmatch(r"[\d.]+", number) or tuple(map(int, number.split("."))) > NEWEST_VERSIONS[family]:
                yield version


def test_archive_symbols() -> None:
    unpacked = PACKAGES / "unpacked"
    shutil.rmtree(unpacked, ignore_errors=True)
    unpacked.mkdir(parents=True)
    output("tar", "--extract", "--file", built_archive(), "-C", unpacked, "--strip-components=1")
    programs, libraries = sorted((unpacked / "bin").iterdir()), sorted((unpacked / "lib" / "escd").iterdir())
    assert [program.name for program in programs] == ["esc-bench", "escd", "esctl"], programs
    for file in programs + libraries:
        missing = list(missing_requirements(file, {library.name for library in libraries}))
        assert not missing, f"{file.name} needs {missing}, which RHEL 9 lacks; objdump -T names the symbols"
    # Debian 12's own libstdc++ shows that the check can fail.
    assert "GLIBC_2.36" in missing_requirements(next(Path("/usr/lib").glob("*/libstdc++.so.6.0.30")), set())
    assert "libjemalloc.so.2" in missing_requirements(unpacked / "bin" / "escd", set())
    assert (unpacked / "share/doc/escd/libraries/libjemalloc2.copyright").exists()
    shutil.rmtree(unpacked)


def commands_of_manual() -> str:
    section = (ROOT / "docs" / "install.md").read_text().split("### Portable archive")[1]
    return section.split("```sh\n")[1].split("```")[0]


def test_archive_service() -> None:
    """Debian 13 has other versions of most libraries, or none."""
    archive, root = built_archive(), PACKAGES / "archive-used"
    shutil.rmtree(root, ignore_errors=True)
    output("cp", "--archive", "--reflink=auto", bare_root("trixie-systemd", "trixie", ["systemd", "sudo", "man-db"]), root)
    shutil.copy(archive, root / "root")
    with started(root) as machine:
        machine.shell(f"cd /root\n{commands_of_manual()}\nsystemctl enable --now escd")
        machine.run("systemd-analyze", "verify", "escd.service", "escd-tune.service")
        machine.run("esctl", "topic", "create", "events")
        machine.run("esctl", "topic", "produce", "events", text="first\n")
        machine.run("esc-bench", "produce", "--topic", "bench", "--duration", "1", "--warm-up", "0", "--rate", "100")
        machine.shell(f"cd /root\n{commands_of_manual()}\necho '# kept' >>/etc/escd/escd.toml\n{commands_of_manual()}\nsystemctl restart escd")
        assert "# kept" in machine.run("cat", "/etc/escd/escd.toml"), "an upgrade has changed the configuration"
        assert "first" in machine.run("esctl", "topic", "consume", "events")
        for page in ("escd", "escd.toml", "esctl", "esc-bench"):
            machine.run("man", page)
    shutil.rmtree(root)

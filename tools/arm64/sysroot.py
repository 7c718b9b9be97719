#!/usr/bin/env python3
"""Unpacks Debian's arm64 libraries into build/arm64-roots, and prints the path of a Meson cross file for them."""

import os
import platform
import re
import shutil
import sys
from collections.abc import Iterable
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
sys.path.append(str(ROOT / "tools"))

from debian_root import make_root, output  # noqa: E402

ROOTS = ROOT / "build" / "arm64-roots"
# The emulated machine runs from the same root, and needs these programs.
GUEST_PACKAGES = ("bash", "binutils", "busybox-static", "coreutils", "dash", "diffutils", "findutils", "grep", "iproute2", "libc6-dev", "openssl",
                  "util-linux")
CROSS_FILE = """
[binaries]
cpp = {compiler}
ar = 'aarch64-linux-gnu-ar'
strip = 'aarch64-linux-gnu-strip'
pkgconfig = 'pkg-config'
[properties]
sys_root = '{root}'
pkg_config_libdir = ['{root}/usr/lib/aarch64-linux-gnu/pkgconfig', '{root}/usr/share/pkgconfig']
boost_root = '{root}/usr'
[host_machine]
system = 'linux'
cpu_family = 'aarch64'
cpu = 'aarch64'
endian = 'little'
"""


def unpacked(name: str, release: str, packages: Iterable[str]) -> Path:
    """Returns a directory with the files of these arm64 packages. No script of a package runs, so no emulator is needed."""
    root = ROOTS / name
    make_root(root, release, packages, "--variant=extract", "--architectures=arm64", "--skip=check/qemu")
    # An absolute link would lead to this machine's libraries.
    for link in root.glob("usr/lib/aarch64-linux-gnu/*.so"):
        if link.is_symlink() and (target := link.readlink()).is_absolute():
            link.unlink()
            link.symlink_to(os.path.relpath(root / target.relative_to("/"), link.parent))
    return root


def sysroot() -> Path:
    wanted = output(ROOT / "tools" / "install_deps", "--list").split()
    libraries = [name for name in wanted if re.fullmatch(r".*-dev", name) and not re.match("libclang|libdpdk|librdkafka", name)]
    return unpacked("sysroot", platform.freedesktop_os_release()["VERSION_CODENAME"], [*libraries, *GUEST_PACKAGES])


def main() -> None:
    root, cross_file = sysroot(), ROOTS / "cross.ini"
    compiler = [*(["ccache"] if shutil.which("ccache") else []), "aarch64-linux-gnu-g++", f"--sysroot={root}"]
    text = CROSS_FILE.format(compiler=compiler, root=root)
    if not cross_file.exists() or cross_file.read_text() != text:   # Meson configures the build again after each write
        cross_file.write_text(text)
    print(cross_file)


if __name__ == "__main__":
    main()

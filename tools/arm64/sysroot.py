#!/usr/bin/python3
"""Unpacks Debian's arm64 libraries into build/arm64-roots, and prints the path of a Meson cross file for them."""

import os
import platform
import re
import shutil
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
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


def printed(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def unpacked(name: str, release: str, packages: Iterable[str]) -> Path:
    """Returns a directory with the files of these arm64 packages. No script of a package runs, so no emulator is needed."""
    root, stamp = ROOTS / name, ROOTS / f"{name}.packages"
    wanted = ",".join(packages)
    if root.exists() and stamp.exists() and stamp.read_text() == wanted:
        return root
    print(f"Downloading the arm64 packages for {root}", file=sys.stderr, flush=True)
    ROOTS.mkdir(parents=True, exist_ok=True)
    shutil.rmtree(root, ignore_errors=True)
    mirrors = printed("apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", "Label: Debian", "Created-By: Packages")
    printed("mmdebstrap", "--quiet", "--variant=extract", "--architectures=arm64", "--skip=check/qemu", f"--include={wanted}",
            release, root, *mirrors.split()[:1])
    # An absolute link would lead to this machine's libraries.
    for link in root.glob("usr/lib/aarch64-linux-gnu/*.so"):
        if link.is_symlink() and (target := link.readlink()).is_absolute():
            link.unlink()
            link.symlink_to(os.path.relpath(root / target.relative_to("/"), link.parent))
    stamp.write_text(wanted)
    return root


def sysroot() -> Path:
    wanted = printed(ROOT / "tools" / "install_deps", "--list").split()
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

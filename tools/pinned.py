#!/usr/bin/env python3
"""Installs tools and Kafka clients of pinned versions into build/pinned, nothing anywhere else.

  tools/pinned.py [python|node|eslint|console|go|java|java:VERSION|kafka-tools|proxies|traefik|keycloak|framework:kafka|framework:flink|kafka]...
                                                                       without arguments everything before Traefik
  tools/pinned.py [java-loads|librdkafka-load|nats|mirror-maker]...    the benchmarks' load programs, the NATS server and MirrorMaker 2

Quick when all is there. What is installed is written in tools/requirements.txt, tests/e2e/node/package.json, tools/eslint/package.json,
src/console/package.json, each go.mod and each pom.xml below tests/e2e and perf. Exit code 1, and the last line says why, when
something cannot be had.
"""

import fcntl
import hashlib
import os
import shutil
import site
import subprocess
import sys
import zipfile
from collections.abc import Callable, Iterable
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PINNED = ROOT / "build" / "pinned"
PYTHON = PINNED / "python"
E2E = ROOT / "tests" / "e2e"
PERF = ROOT / "perf"
CONSOLE = ROOT / "src" / "console"
ALL = ("python", "node", "eslint", "console", "go", "java", "java:3.9.1", "kafka-tools", "proxies")
JAVAC = ("javac", "--release", "25")
TRAEFIK = "traefik=3.6"
KEYCLOAK = "org.keycloak:keycloak-quarkus-dist:26.7.3:tar.gz"


class Unavailable(Exception):
    """A registry or a tool that is needed cannot be reached."""


def environment() -> dict[str, str]:
    """Of commands that shall find the pinned tools first."""
    return {**os.environ, "PATH": f"{PYTHON / 'bin'}:{os.environ['PATH']}", "GOTOOLCHAIN": "local"}


def run(*command: str | Path, cwd: Path = ROOT) -> None:
    if shutil.which(command[0], path=environment()["PATH"]) is None:
        raise Unavailable(f"{command[0]} is not installed; docs/development.md lists the required tools")
    done = subprocess.run(command, cwd=cwd, env=environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        print(done.stdout, done.stderr, sep="\n", file=sys.stderr)
        lines = (done.stdout + done.stderr).strip().splitlines() or ["no output"]
        raise Unavailable(f"{Path(command[0]).name} failed: {lines[-1][-200:]}")


def install_python(directory: Path) -> None:
    run(sys.executable, "-m", "venv", directory)
    run(directory / "bin" / "pip", "install", "--quiet", "--no-compile", "--requirement", ROOT / "tools" / "requirements.txt")


def install_node(directory: Path, source: Path) -> None:
    """The programs are copied to their packages: Node.js looks for those beside them."""
    shutil.copytree(source, directory, ignore=shutil.ignore_patterns("node_modules"))
    run("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts", cwd=directory)


def install_packages(directory: Path, source: Path) -> None:
    directory.mkdir()
    for name in ("package.json", "package-lock.json"):
        shutil.copy(source / name, directory)
    run("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts", cwd=directory)


def install_go(directory: Path) -> None:
    run("go", "build", "-o", f"{directory}/", "./...", cwd=E2E / "go")


def install_jars(pom: Path, directory: Path, *options: str) -> None:
    run("mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", *options, f"-DoutputDirectory={directory}")


def install_client_jars(pom: Path, directory: Path, *options: str) -> None:
    """Also writes classes.jsa, a class data archive of the JDK and the Kafka client. It saves a third of a short program's CPU time."""
    install_jars(pom, directory, *options)
    classes = (Path(shutil.which("java") or "java").resolve().parent.parent / "lib" / "classlist").read_text().splitlines()
    with zipfile.ZipFile(next(directory.glob("kafka-clients-*.jar"))) as jar:
        classes += [name.removesuffix(".class") for name in jar.namelist() if name.endswith(".class") and "/shaded/" not in name]
    (directory / "classes.txt").write_text("".join(f"{name}\n" for name in classes))
    run("java", "-Xshare:dump", "-XX:SharedClassListFile=classes.txt", "-XX:SharedArchiveFile=classes.jsa", "-cp", f"{directory}/*", cwd=directory)


def install_java(directory: Path, version: str) -> None:
    """Client.java, TimeOut.java and Transact.java are for older clients, too."""
    install_client_jars(E2E / "java" / "pom.xml", directory, *([f"-Dkafka.version={version}"] if version else []))
    programs = [E2E / "java" / name for name in ("Client.java", "TimeOut.java", "Transact.java")] if version else (E2E / "java").glob("*.java")
    run(*JAVAC, "-cp", f"{directory}/*", "-d", directory, *programs)


def install_framework(directory: Path, source: Path) -> None:
    install_jars(source / "pom.xml", directory)
    run(*JAVAC, "-cp", f"{directory}/*", "-d", directory, *source.glob("*.java"))


def install_java_loads(directory: Path) -> None:
    install("java")
    run(*JAVAC, "-Xlint:all,-path", "-Werror", "-cp", f"{PINNED / 'java'}/*", "-d", directory, *(PERF / "java").glob("*.java"))


def install_librdkafka_load(directory: Path) -> None:
    """The program is always optimized, whichever build of escd it measures."""
    directory.mkdir()
    run("g++", "-std=c++23", "-O2", "-pthread", "-o", directory / "load", PERF / "rdkafka_load.cpp", "-lrdkafka")


def install_nats(directory: Path) -> None:
    run("go", "build", "-o", f"{directory}/", ".", "tool", cwd=PERF / "nats")


def install_proxies(directory: Path) -> None:
    """Of Debian, unpacked: installed, they would serve the machine's port 80 from then on."""
    directory.mkdir()
    try:
        run("apt-get", "download", "nginx", "caddy", cwd=directory)
    except Unavailable:  # the package lists of this machine are old, or absent
        run(*([] if os.geteuid() == 0 else ["sudo", "-n"]), "apt-get", "update", "-q")
        run("apt-get", "download", "nginx", "caddy", cwd=directory)
    for package in directory.glob("*.deb"):
        run("dpkg", "-x", package, directory)
        package.unlink()


def install_traefik(directory: Path) -> None:
    """Debian has none."""
    if shutil.which("micromamba") is None:
        raise Unavailable("Traefik comes with micromamba, which is not installed")
    run("micromamba", "create", "-y", "-q", "-p", directory, "-c", "conda-forge", TRAEFIK)


def install_keycloak(directory: Path) -> None:
    run("mvn", "-q", "-B", "dependency:copy", f"-Dartifact={KEYCLOAK}", f"-DoutputDirectory={directory}")


def files_of(*names: Path) -> Iterable[Path]:
    for name in names:
        yield from sorted(path for path in name.rglob("*") if path.is_file()) if name.is_dir() else [name]


def install(what: str) -> None:
    kind, _, version = what.partition(":")
    actions: dict[str, tuple[Callable[[Path], None], list[Path]]] = {
        "python": (install_python, [ROOT / "tools" / "requirements.txt", ROOT / ".python-version"]),
        "node": (lambda directory: install_node(directory, E2E / "node"), [E2E / "node"]),
        "eslint": (lambda directory: install_node(directory, ROOT / "tools" / "eslint"), [ROOT / "tools" / "eslint"]),
        "console": (lambda directory: install_packages(directory, CONSOLE), [CONSOLE / "package.json", CONSOLE / "package-lock.json"]),
        "go": (install_go, [E2E / "go"]),
        "java": (lambda directory: install_java(directory, version), [E2E / "java"]),
        "kafka-tools": (lambda directory: install_client_jars(E2E / "kafka_tools" / "pom.xml", directory), [E2E / "kafka_tools"]),
        "kafka": (lambda directory: install_jars(E2E / "real_kafka" / "pom.xml", directory), [E2E / "real_kafka" / "pom.xml"]),
        "framework": (lambda directory: install_framework(directory, E2E / "frameworks" / version), [E2E / "frameworks" / version]),
        "java-loads": (install_java_loads, [PERF / "java"]),
        "librdkafka-load": (install_librdkafka_load, [PERF / "rdkafka_load.cpp"]),
        "nats": (install_nats, [PERF / "nats"]),
        "mirror-maker": (lambda directory: install_jars(PERF / "mirror-maker" / "pom.xml", directory), [PERF / "mirror-maker" / "pom.xml"]),
        "proxies": (install_proxies, []),
        "traefik": (install_traefik, [Path(__file__)]),
        "keycloak": (install_keycloak, [Path(__file__)]),
    }
    act, sources = actions[kind]
    digest = hashlib.sha256(b"".join(path.read_bytes() for path in files_of(*sources))).hexdigest()
    directory = PINNED / what.replace(":", "-")
    stamp = directory / ".installed"
    if stamp.exists() and stamp.read_text() == digest:
        return
    shutil.rmtree(directory, ignore_errors=True)
    act(directory)
    stamp.write_text(digest)


def install_all(names: Iterable[str]) -> None:
    PINNED.mkdir(parents=True, exist_ok=True)
    with open(PINNED / ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests that run side by side need the same
        for what in names:
            install(what)


def use_python_packages() -> None:
    """Lets this process import the packages of tools/requirements.txt."""
    install_all(["python"])
    site.addsitedir(str(next((PYTHON / "lib").glob("python3*/site-packages"))))


def main() -> int:
    try:
        install_all(sys.argv[1:] or ALL)
    except Unavailable as reason:
        print(reason, file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())

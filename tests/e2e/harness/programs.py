"""Client programs of other languages and newer versions, installed by tools/pinned.py when a test first needs them."""

import subprocess
from pathlib import Path

from .cases import Skip

ROOT = Path(__file__).resolve().parent.parent.parent.parent
LAST_RELEASE = "0.4.0"
PINNED = ROOT / "build" / "pinned"
OLDER_JAVA = "3.9.1"


def install(what: str) -> Path:
    """Where it is. What a registry does not give skips the test, with the last line of what was said."""
    done = subprocess.run([ROOT / "tools" / "pinned.py", what], capture_output=True, text=True, timeout=900, check=False)
    if done.returncode != 0:
        lines = done.stderr.strip().splitlines() or ["no output"]
        raise Skip(f"{what} cannot be had: {lines[-1]}")
    return PINNED / what.replace(":", "-")


def python_program(name: str) -> list[str]:
    return [str(install("python") / "bin" / "python"), str(ROOT / "tests" / "e2e" / "python" / name)]


def debian_program(name: str) -> list[str]:
    """Debian's Kafka clients are older than the pinned ones, and run only on Debian's Python."""
    return ["/usr/bin/python3", "-B", str(ROOT / "tests" / "e2e" / "python" / name)]


def node_program(name: str) -> list[str]:
    """kafkajs and @platformatic/kafka."""
    return ["node", str(install("node") / name)]


def client_jvm(jars: Path) -> list[str]:
    """The JVM ignores a class data archive that does not fit, and must not report that in the program's output."""
    return ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx128m", f"-XX:SharedArchiveFile={jars}/classes.jsa", "-Xlog:cds*=off",
            "-cp", f"{jars}/*:{jars}"]


def java_program(name: str, version: str = "") -> list[str]:
    """Of an older version of the Java client, if one is named."""
    return [*client_jvm(install(f"java:{version}" if version else "java")), name]


def kafka_tool(name: str) -> list[str]:
    """One of Kafka's own command-line tools, by the name of its class."""
    return [*client_jvm(install("kafka-tools")), f"org.apache.kafka.tools.{name}"]


def framework_program(framework: str, name: str) -> list[str]:
    """A class of tests/e2e/frameworks, or of what they use. It logs warnings."""
    jars = install(f"framework:{framework}")
    return ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            "-cp", f"{jars}/*:{jars}", name]


def go_program(name: str) -> list[str]:
    return [str(install("go") / name)]


def released() -> Path:
    """Returns the directory with escd and esctl of the last release."""
    variant = f"released-{LAST_RELEASE}"
    programs = ROOT / "build" / variant
    if not (programs / "escd").exists():
        raise Skip(f"release {LAST_RELEASE} is not built: tools/build {variant}")
    return programs

"""What nodes and clients of a measurement need for TLS."""

import shutil
import ssl
import subprocess
from pathlib import Path


def openssl(*words: str | Path) -> None:
    if shutil.which("openssl") is None:
        raise RuntimeError("cannot create the node certificates: install openssl")
    done = subprocess.run(["openssl", *words], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"openssl {words[0]}: {done.stderr.strip()}")


class Certificates:
    """A CA of the measurement's own, and what it has signed for the loopback address, with keys as `esctl secure` makes them."""

    def __init__(self, directory: Path) -> None:
        self.authority, self.node, self.key = (directory / name for name in ("ca.pem", "node.pem", "node-key.pem"))
        authority_key, request, names = (directory / name for name in ("ca-key.pem", "request.pem", "names"))
        curve = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
        openssl("req", "-x509", *curve, "-keyout", authority_key, "-out", self.authority, "-days", "365", "-subj", "/CN=perf CA")
        openssl("req", "-new", *curve, "-keyout", self.key, "-out", request, "-subj", "/CN=localhost")
        names.write_text("subjectAltName=IP:127.0.0.1\n")
        openssl("x509", "-req", "-in", request, "-CA", self.authority, "-CAkey", authority_key, "-CAcreateserial",
                "-out", self.node, "-days", "365", "-extfile", names)
        self.settings = directory / "tls.properties"
        self.settings.write_text(f"security.protocol=SSL\nssl.ca.location={self.authority}\n")

    def listener(self, ports: dict[int, int], number: int) -> list[str]:
        """Arguments of escd: node `number` serves clients by TLS, too. `ports` has that of every node."""
        told = "".join(f"/{node}@127.0.0.1:{port}" for node, port in ports.items()) if len(ports) > 1 else ""
        settings = {"kafka.listeners": f"encrypted=127.0.0.1:{ports[number]}{told}/tls",
                    "tls.certificate_file": self.node, "tls.key_file": self.key}
        return [word for key, value in settings.items() for word in ("--set", f"{key}={value}")]

    def context(self) -> ssl.SSLContext:
        """For clients in Python."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.authority)
        return context

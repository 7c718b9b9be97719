"""Creates users and ACLs for the scenarios that measure the cost of authorization."""

import time
from pathlib import Path

from servers import Servers

HEARD_S = 1  # other nodes hear of a new user a moment later


def make_user(servers: Servers, name: str, *words: str) -> Path:
    """Creates a user and returns its client properties file."""
    socket = servers.nodes[0].directory / "data" / "admin.sock"
    password = servers.esctl("user", "--socket", str(socket), "create", name, "--generate", *words)["password"]
    file: Path = servers.directory / f"{name}.properties"
    file.touch(0o600)
    file.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.username={name}\nsasl.password={password}\n")
    return file


def log_in(servers: Servers, rights: str) -> Path:
    """Returns the properties file of the load's user. With authorization on, that user may only produce to `rights-*` topics."""
    if servers.administrator is None:
        administrator = make_user(servers, "admin", "--administrator")
        servers.load = make_user(servers, "load")
        time.sleep(HEARD_S)
        servers.administrator = administrator
        servers.esctl("acl", "allow", "load", "produce", "--topic", "rights-*")
    servers.esctl("config", "set", f"kafka.authorization={rights}")
    load: Path = servers.load
    return load

"""The server and esctl read certificates and keys as openssl and keytool write them."""

import shlex
import shutil
import socket
import ssl
import subprocess
from pathlib import Path

from harness.cases import Context, Skip, check, check_equal, test
from harness.server import Escd, free_ports, run_to_end
from harness.web import web_port

PASSWORD = "open-sesame"
EC_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256"


def tool(context: Context, *commands: str) -> None:
    for command in commands:
        words = shlex.split(command)
        if shutil.which(words[0]) is None:
            raise Skip(f"{words[0]} is not installed")
        done = subprocess.run(words, cwd=context.dir, input=f"{PASSWORD}\n" * 3, capture_output=True, text=True, check=False)
        check_equal(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")


def concatenate(context: Context, name: str, *parts: str) -> None:
    (context.dir / name).write_bytes(b"".join((context.dir / part).read_bytes() for part in parts))


def issue(context: Context, name: str, issuer: str = "middle", key: str = EC_KEY, days: int = 300) -> None:
    """Writes NAME.key, NAME.pem and NAME.chain."""
    extension = "basicConstraints=critical,CA:true -addext keyUsage=keyCertSign" if issuer == "root" else "subjectAltName=IP:127.0.0.1"
    tool(context, f"openssl req -new {key} -nodes -keyout {name}.key -out request -subj /CN={name} -addext {extension}",
         f"openssl x509 -req -in request -copy_extensions copy -CA {issuer}.pem -CAkey {issuer}.key -days {days} -out {name}.pem")
    concatenate(context, f"{name}.chain", f"{name}.pem", f"{issuer}.pem")


def make_authority(context: Context) -> None:
    """A root CA, an intermediate CA, and the certificate 'leaf', also as leaf.p12."""
    tool(context, f"openssl req -x509 {EC_KEY} -nodes -keyout root.key -out root.pem -days 400 -subj /CN=root -addext keyUsage=keyCertSign")
    issue(context, "middle", "root")
    issue(context, "leaf")
    (context.dir / "password").write_text(f"{PASSWORD}\r\n")
    tool(context, f"openssl pkcs12 -export -in leaf.chain -inkey leaf.key -passout pass:{PASSWORD} -out leaf.p12")


def tls_options(context: Context, port: int, **files: str) -> list[str]:
    return [f"--set=kafka.listeners=s=127.0.0.1:{port}/tls/login/certificates=require",
            *(f"--set=tls.{key}_file={context.dir / name}" for key, name in files.items())]


def start_mutual_tls(context: Context, *more: str, **files: str) -> tuple[Escd, int]:
    (port,) = free_ports(1)
    return context.start(*tls_options(context, port, **files), *more), port


def properties(context: Context, *lines: str) -> Path:
    """In a line, '@' stands for the test's directory."""
    path: Path = context.dir / "client.properties"
    path.write_text("".join(line.replace("@", f"{context.dir}/") + "\n" for line in lines))
    path.chmod(0o600)
    return path


def list_topics(context: Context, port: int, *lines: str) -> str:
    """Returns esctl's errors and warnings."""
    code, _, errors = run_to_end(context.esctl, "-b", f"127.0.0.1:{port}", "-t", "30",
                                 "--command-config", properties(context, *lines), "topic", "list")
    check_equal(code, 1 if errors else 0, f"exit code with {lines}: {errors}")
    return str(errors)


@test()
def files_from_openssl_work(context: Context) -> None:
    make_authority(context)
    issue(context, "rsa", key="-newkey rsa:2048")
    locked, export = f"-passout pass:{PASSWORD}", "openssl pkcs12 -export -in leaf.chain -inkey leaf.key"
    tool(context, f"{export} {locked} -legacy -out rc2.p12", f"{export} {locked} -legacy -descert -out 3des.p12",
         f"{export} -passout pass: -legacy -out open.p12", f"{export} -passout pass: -nomac -keypbe NONE -certpbe NONE -out plain.p12",
         f"openssl pkcs12 -export -nokeys -in root.pem {locked} -legacy -out root.p12",
         f"openssl pkcs12 -in leaf.p12 -passin pass:{PASSWORD} {locked} -out bags.pem",
         "openssl crl2pkcs7 -nocrl -certfile middle.pem -certfile leaf.pem -out pem.p7b", "openssl pkcs7 -in pem.p7b -outform DER -out der.p7b",
         *(f"openssl x509 -in {name}.pem -outform DER -out {name}.der" for name in ("root", "middle", "leaf")),
         "openssl ec -in leaf.key -out sec1.key", "openssl ec -in leaf.key -outform DER -out sec1.der",
         f"openssl rsa -in rsa.key -traditional -aes256 {locked} -out pkcs1.key", "openssl rsa -in rsa.key -traditional -outform DER -out pkcs1.der",
         "openssl pkcs8 -topk8 -in leaf.key -nocrypt -outform DER -out pkcs8.der",
         f"openssl pkcs8 -topk8 -in leaf.key {locked} -outform DER -out locked.der",
         f"openssl pkcs8 -topk8 -in leaf.key {locked} -v1 PBE-MD5-DES -provider legacy -provider default -out des.key")
    concatenate(context, "reversed.pem", "root.pem", "leaf.key", "middle.pem", "leaf.pem")
    concatenate(context, "chain.der", "leaf.der", "middle.der")
    (context.dir / "windows.p7b").write_text((context.dir / "pem.p7b").read_text().replace("PKCS7", "CERTIFICATE"), "utf-8-sig", newline="\r\n")
    (context.dir / "joined.pem").write_text((context.dir / "leaf.chain").read_text().replace("-\n-", "--"))
    _, port = start_mutual_tls(context, certificate="rc2.p12", key_password="password", client_ca="root.p12", client_ca_password="password")
    # Each side trusts only the root, so a handshake proves that the other side has sent the intermediate.
    stores = [(name, name) for name in ("leaf.p12", "rc2.p12", "3des.p12", "open.p12", "plain.p12", "bags.pem", "reversed.pem")]
    for chain, key in (*stores, ("pem.p7b", "sec1.key"), ("der.p7b", "sec1.der"), ("windows.p7b", "pkcs8.der"), ("chain.der", "locked.der"),
                       ("joined.pem", "des.key"), ("rsa.chain", "pkcs1.key"), ("rsa.chain", "pkcs1.der")):
        errors = list_topics(context, port, "security.protocol=SSL", "ssl.ca.location=@root.der", f"ssl.certificate.location=@{chain}",
                             f"ssl.key.location=@{key}", f"ssl.key.password={PASSWORD}")
        check_equal(errors, "", f"{chain} and {key}")


@test()
def the_conversion_command_for_jks_gives_stores_that_work(context: Context) -> None:
    make_authority(context)
    tool(context, "keytool -importkeystore -srckeystore leaf.p12 -destkeystore 'my keys.jks' -deststoretype JKS",
         "keytool -importcert -noprompt -file root.pem -keystore trust.jks -storetype JKS")

    def rejection(**files: str) -> str:
        options = tls_options(context, free_ports(1)[0], client_ca="root.pem", **files)
        code, _, errors = run_to_end(context.escd, "--check-config", "--data", context.dir / "unused", "--kafka", "127.0.0.1:0", *options)
        check_equal(code, 2, errors)
        return str(errors)

    def convert(error: str) -> None:
        check("keytool " in error, error)
        tool(context, error[error.index("keytool "):].splitlines()[0])

    convert(rejection(certificate="my keys.jks"))
    check("set tls.key_password_file" in rejection(certificate="my keys.jks.p12"), "a missing password is not named")
    check("check the password" in rejection(certificate="my keys.jks.p12", key_password="root.pem"), "a wrong password is not named")
    _, port = start_mutual_tls(context, certificate="my keys.jks.p12", key_password="password", client_ca="root.pem")
    java = ["security.protocol=SSL", "ssl.keystore.type=PKCS12", "ssl.keystore.location=@my keys.jks.p12", f"ssl.keystore.password={PASSWORD}",
            f"ssl.truststore.password={PASSWORD}"]
    convert(list_topics(context, port, *java, "ssl.truststore.location=@trust.jks"))
    check_equal(list_topics(context, port, *java, "ssl.truststore.location=@trust.jks.p12"), "", "the converted stores")


@test()
def both_ports_keep_their_certificate_when_the_new_one_has_expired(context: Context) -> None:
    make_authority(context)
    issue(context, "expired", days=0)
    concatenate(context, "node.pem", "leaf.key", "leaf.chain")
    server, port = start_mutual_tls(context, "--admin", "127.0.0.1:0", "--set=admin.tls=true", certificate="node.pem", client_ca="root.pem")
    concatenate(context, "node.pem", "expired.key", "expired.chain")
    check(server.wait_log("certificate_refused.*CN=expired expired at", 60), server.log_tail())
    client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    client.load_verify_locations(context.dir / "root.pem")
    for each in (port, web_port(server)):
        with client.wrap_socket(socket.create_connection(("127.0.0.1", each)), server_hostname="127.0.0.1") as connection:
            check_equal((connection.getpeercert() or {})["subject"], ((("commonName", "leaf"),),), "the served certificate")

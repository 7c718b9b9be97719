"""Builds the container image with Podman, and uses it from the host: alone, with the Compose file, and as the StatefulSet runs it."""

import atexit
import json
import re
import shutil
import time
from contextlib import ExitStack
from functools import cache, partial
from typing import Any

from archive_tests import built_archive
from machine import ROOT, Unavailable, bare_root
from pinned import use_python_packages
from podman import Podman, eventually, own_podman

CONTAINER = ROOT / "tools" / "container"
PUBLISHED = ("-p", "127.0.0.1:9092:9092", "-p", "127.0.0.1:9644:9644")
SITE_CAS = "/run/site-ca.crt"   # a site's package mirrors may have certificates from its own CA
RECORDS = [f"record {number}" for number in range(200)]


@cache
def podman_with_base() -> Podman:
    """No registry is needed, because the base image is a bare root."""
    stack = ExitStack()
    atexit.register(stack.close)
    podman = stack.enter_context(own_podman())
    trust = " ".join(f'--change "ENV {name}={SITE_CAS}"' for name in ("NODE_EXTRA_CA_CERTS", "MAMBA_SSL_VERIFY"))
    importing = f'tar --create -C "$0" . | podman import --quiet {trust} - base'
    podman.on_host("sh", "-c", importing, bare_root("bookworm-base", "bookworm", ["apt"]))
    return podman


def build_image(tag: str, *options: str) -> Podman:
    podman = podman_with_base()
    podman.build("-f", "tools/container/Containerfile", "-t", tag, "--format=docker", "--build-arg=BASE=localhost/base", *options, ".")
    print(f"The image has {int(podman.run('image', 'inspect', '--format={{.Size}}', tag)) / 1e6:.0f} MB.", flush=True)
    return podman


@cache
def podman_with_image() -> Podman:
    built_archive()
    return build_image("escd", "--build-arg=ARCHIVE=prebuilt")


def produce(podman: Podman, bootstrap: str, records: list[str]) -> None:
    podman.on_host("kcat", "-b", bootstrap, "-P", "-t", "events", "-X", "enable.idempotence=true", "-X", "message.timeout.ms=60000",
                   text="".join(f"{record}\n" for record in records))


def check_records(podman: Podman, bootstrap: str) -> None:
    found = podman.on_host("timeout", "120", "kcat", "-b", bootstrap, "-C", "-t", "events", "-o", "beginning", "-e", "-q").splitlines()
    assert sorted(found) == sorted(RECORDS), f"consumed {len(found)} records, which differ from the {len(RECORDS)} that were produced"


def http_get(podman: Podman, port: int, path: str) -> str:
    return podman.on_host("curl", "--fail-with-body", "--silent", "--compressed", "--noproxy", "*", f"http://127.0.0.1:{port}{path}")


def status_of(podman: Podman, container: str) -> dict[str, Any]:
    """The command fails unless the cluster is healthy."""
    return json.loads(podman.run("exec", container, "esctl", "cluster", "status", "--output", "json"))


def use_single_node(podman: Podman, image: str) -> None:
    """The manual's first command works with the engine's default seccomp profile, and a new container finds the old records."""
    command = ("run", "-d", "--name", "escd", *PUBLISHED, "-v", "escd:/var/lib/escd", image)
    begin = time.monotonic()
    podman.run(*command)
    eventually("the node is ready", partial(http_get, podman, 9644, "/readyz"))
    produce(podman, "127.0.0.1:9092", RECORDS)
    print(f"The first records were acknowledged {time.monotonic() - begin:.1f} s after podman run.", flush=True)
    podman.wait_until_healthy("escd")
    assert '<div id="root">' in http_get(podman, 9644, "/"), "the image has no console"
    assert '"events"' in http_get(podman, 9644, "/topics")
    assert podman.logs("escd").count("io_uring_unavailable") == 1
    assert status_of(podman, "escd")["nodes"][0]["io_backend"] == "epoll"
    podman.run("stop", "--time=60", "escd")
    assert podman.run("inspect", "--format={{.State.ExitCode}} {{.Config.User}}", "escd") == "0 10001:10001\n"
    podman.run("rm", "escd")
    podman.run(*command)
    podman.wait_until_healthy("escd")
    check_records(podman, "127.0.0.1:9092")


def test_image() -> None:
    podman = podman_with_image()
    with podman.containers():
        use_single_node(podman, "escd")


def test_image_from_source() -> None:
    """This test compiles without a cache, so only tools/check --long runs it."""
    if not (micromamba := shutil.which("micromamba")):
        raise Unavailable("micromamba is not installed")
    importing = 'tar --create --dereference --transform "s,.*,bin/micromamba," "$0" | podman import --quiet - micromamba'
    podman_with_base().on_host("sh", "-c", importing, micromamba)
    podman = build_image("compiled", "--build-arg=MICROMAMBA=localhost/micromamba", f"--volume=/etc/ssl/certs/ca-certificates.crt:{SITE_CAS}:ro")
    with podman.containers():
        use_single_node(podman, "compiled")


def test_image_confined() -> None:
    """With the seccomp profile, the node uses io_uring as an unknown user, without capabilities, and on other ports."""
    podman = podman_with_image()
    confined = ("--user=54321:54321", "--read-only", "--read-only-tmpfs=false", "--cap-drop=ALL", f"--security-opt=seccomp={CONTAINER}/seccomp.json")
    with podman.containers():
        podman.run("run", "-d", "--name", "escd", *confined, "-p", "127.0.0.1:7000:9092", "-p", "127.0.0.1:7001:8080",
                   "-e", "ESCD_KAFKA_ADVERTISE=127.0.0.1:7000", "-e", "ESCD_ADMIN_LISTEN=0.0.0.0:8080", "-e", "ESCD_TUNING_IO_BACKEND=io_uring",
                   "-e", "ESCD_TOPICS_DEFAULT_PARTITIONS=4", "escd")
        podman.wait_until_healthy("escd")
        produce(podman, "127.0.0.1:7000", RECORDS)
        podman.run("restart", "--time=0", "escd")
        podman.wait_until_healthy("escd")
        check_records(podman, "127.0.0.1:7000")
        assert "with 4 partitions" in podman.on_host("kcat", "-b", "127.0.0.1:7000", "-L", "-t", "events")
        # The node cannot connect to its advertised address, which exists only on the host.
        assert '"end_offset"' in http_get(podman, 7001, "/topics/events/partitions/0/offsets")
        assert "epoll" not in podman.logs("escd")
        refused = podman.on_host("sh", "-c", '! podman run --rm -e ESCD_TUNING_IO_BACKEND=io_uring escd 2>&1')
        assert "forbids the fallback" in refused and "seccomp profile" in refused, refused


def test_compose() -> None:
    """Clients on the host keep working while a node is dead, and the node catches up when its container is replaced."""
    podman = podman_with_image()
    project = podman.directory / "demo"
    project.mkdir()
    shutil.copy(CONTAINER / "compose.yaml", project)
    (project / ".env").write_text(f"CLUSTER_SECRET={'5e' * 32}\n")
    with podman.docker_api() as api, podman.containers():
        compose = partial(podman.on_host, "env", f"DOCKER_HOST={api}", "docker-compose", "-f", project / "compose.yaml")
        compose("up", "-d")
        containers = [compose("ps", "-q", f"escd-{node}").strip() for node in (1, 2, 3)]
        for container in containers:
            podman.wait_until_healthy(container)
        produce(podman, "127.0.0.1:9092", RECORDS[:100])
        podman.run("rm", "--force", "--time=0", containers[0])
        produce(podman, "127.0.0.1:9093", RECORDS[100:])
        compose("up", "-d")
        eventually("the cluster is healthy", partial(status_of, podman, containers[1]))
        podman.run("rm", "--force", "--time=0", containers[2])
        check_records(podman, "127.0.0.1:9092")
        eventually("the console lists the topic", lambda: '"events"' in http_get(podman, 9644, "/topics"))
        compose("down", "--volumes")


def environment_of_pod(container: dict[str, Any], ordinal: int) -> dict[str, str]:
    """Resolves the container's variables as the kubelet does."""
    fields = {"metadata.namespace": "demo", "metadata.labels['apps.kubernetes.io/pod-index']": str(ordinal)}
    values: dict[str, str] = {}
    for entry in container["env"]:
        if "value" in entry:
            values[entry["name"]] = re.sub(r"\$\((\w+)\)", lambda name: values[name[1]], entry["value"])
        else:
            values[entry["name"]] = fields[entry["valueFrom"]["fieldRef"]["fieldPath"]] if "fieldRef" in entry["valueFrom"] else "5e" * 32
    return values


def test_stateful_set() -> None:
    """Containers with the names, variables, user and probes of the StatefulSet's pods form a cluster. No Kubernetes is involved."""
    podman = podman_with_image()
    use_python_packages()
    import yaml
    workload = next(each for each in yaml.safe_load_all((CONTAINER / "kubernetes.yaml").read_text()) if each["kind"] == "StatefulSet")
    spec = workload["spec"]
    pod = spec["template"]["spec"]
    container = pod["containers"][0]
    pods = {ordinal: f"{workload['metadata']['name']}-{ordinal}" for ordinal in range(spec["ordinals"]["start"], 1 + spec["replicas"])}
    podman.run("network", "create", "pods")
    with podman.containers():
        for ordinal, name in pods.items():
            podman.run("run", "-d", "--name", name, "--hostname", name, "--network=pods", f"--network-alias={name}.{spec['serviceName']}.demo.svc",
                       f"--user={pod['securityContext']['runAsUser']}", "--read-only", "--read-only-tmpfs=false", "--cap-drop=ALL",
                       "--security-opt=no-new-privileges", "-p", f"127.0.0.1:{9700 + ordinal}:9644",
                       *(f"--env={key}={value}" for key, value in environment_of_pod(container, ordinal).items()), container["image"])
        for ordinal in pods:
            for probe in ("livenessProbe", "readinessProbe"):
                eventually(f"the {probe} passes", partial(http_get, podman, 9700 + ordinal, container[probe]["httpGet"]["path"]))
        eventually("the cluster is healthy", lambda: len(status_of(podman, pods[1])["nodes"]) == spec["replicas"])
        podman.run("exec", pods[1], "esctl", "topic", "create", "events")
        podman.run("exec", "-i", pods[2], "esctl", "topic", "produce", "events", text="first\n")
        assert "first" in podman.run("exec", pods[3], "esctl", "topic", "consume", "events")

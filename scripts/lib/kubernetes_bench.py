# SPDX-License-Identifier: Apache-2.0
"""Measures the store on Kubernetes beside the leader election of client-go: kubernetes_bench.py DLOCK SECONDS ROUNDS."""

import contextlib
import json
import secrets
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

TOOLS = Path(".build-tools").resolve()


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def wait_until(condition: Callable[[], bool], pause: float = 0.005) -> None:
    end = time.monotonic() + 120
    while not condition():
        if time.monotonic() > end:
            raise SystemExit("a server is not ready after two minutes")
        time.sleep(pause)


class Cluster:
    """An API server on loopback. Its audit log has a line for each request of the benchmark."""

    def __init__(self, stack: contextlib.ExitStack, dlock: str) -> None:
        self.stack, self.dlock, self.folder = stack, dlock, Path(stack.enter_context(tempfile.TemporaryDirectory()))
        port, client, peer, token = free_port(), f"http://127.0.0.1:{free_port()}", f"http://127.0.0.1:{free_port()}", secrets.token_hex()
        config = {
            "current-context": "c",
            "clusters": [{"name": "c", "cluster": {"server": f"https://127.0.0.1:{port}", "certificate-authority": "cert"}}],
            "users": [{"name": "u", "user": {"token": token}}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        }
        rule = {"level": "Metadata", "users": ["bench"], "omitStages": ["ResponseStarted", "ResponseComplete"]}
        (self.folder / "config").write_text(json.dumps(config))
        (self.folder / "policy").write_text(json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [rule]}))
        (self.folder / "tokens").write_text(f"{token},bench,bench\n")
        request = "openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=api -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert"
        subprocess.run(request.split(), cwd=self.folder, check=True, capture_output=True)
        self.start(
            f"etcd/bin/etcd --listen-client-urls={client} --advertise-client-urls={client} --listen-peer-urls={peer} "
            f"--initial-advertise-peer-urls={peer} --initial-cluster=default={peer}"
        )
        self.start(
            f"kubernetes-server/bin/kube-apiserver --etcd-servers={client} --secure-port={port} --bind-address=127.0.0.1 "
            "--advertise-address=127.0.0.1 --endpoint-reconciler-type=none --tls-cert-file=cert --tls-private-key-file=key "
            "--token-auth-file=tokens --service-account-issuer=bench --service-account-key-file=key --anonymous-auth=false "
            "--service-account-signing-key-file=key --service-cluster-ip-range=192.0.2.0/24 --audit-policy-file=policy "
            "--audit-log-path=audit"
        )
        self.environment = {"DLOCK_STORE": f"kubernetes:?kubeconfig={self.folder}/config"}
        first = [dlock, "run", "used", "/bin/true"]
        wait_until(lambda: subprocess.run(first, env=self.environment, capture_output=True, check=False).returncode == 0, 1)
        # The server is still busy with its start.
        time.sleep(3)

    def start(self, line: str) -> tuple[subprocess.Popen[bytes], Path]:
        (program, *words), log = line.split(), self.folder / secrets.token_hex(8)
        with log.open("w") as output:
            process = subprocess.Popen([TOOLS / program, *words], cwd=self.folder, env={}, stdout=output, stderr=output)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process, log

    def run(self, line: str) -> tuple[bytes, int]:
        """The output of dlock, and the number of its requests."""
        before = (self.folder / "audit").read_bytes().count(b"\n")
        output = subprocess.check_output([self.dlock, *line.split()], env=self.environment)
        return output, (self.folder / "audit").read_bytes().count(b"\n") - before

    def hand_overs(self, clients: int, seconds: float) -> tuple[float, float]:
        """The requests for a hand-over, including the first arrivals, and its median time in ms."""
        output, requests = self.run(f"bench --json --scenario handoff --clients {clients} --duration {seconds}s")
        result = json.loads(output)
        return requests / result["operations"], result["p50_us"] / 1000

    def succeed(self, leader: subprocess.Popen[bytes] | None, delay: float) -> tuple[subprocess.Popen[bytes], float]:
        """Starts a candidate of client-go, and ends the leader. Returns the new one, and the ms between them."""
        process, log = self.start("kubernetes-server/bin/kube-scheduler --kubeconfig=config --secure-port=0 --leader-elect")
        wait_until(lambda: "ttempting to acquire" in log.read_text())
        time.sleep(delay)
        start = time.monotonic()
        if leader:
            leader.terminate()
        wait_until(lambda: "uccessfully acquired" in log.read_text())
        return process, (time.monotonic() - start) * 1000


def main(dlock: str, seconds: float, rounds: int) -> None:
    with contextlib.ExitStack() as stack:
        cluster = Cluster(stack, dlock)
        print("| | requests | median, ms |\n|---|---:|---:|")
        for what, name, duration in [("short run", "used", 0), ("run of 1 s", "used", 1), ("short run on a new name", "new{}", 0)]:
            counts = [cluster.run(f"run {name.format(number)} /bin/sleep {duration}")[1] for number in range(5)]
            print(f"| a {what} | {statistics.median(counts)} | |")
        for clients in (2, 10, 50):
            requests, times = zip(*(cluster.hand_overs(clients, seconds) for _ in range(rounds)), strict=True)
            print(f"| a hand-over among {clients} | {statistics.median(requests):.1f} | {statistics.median(times):.0f} |", flush=True)
        leader, gaps = None, []
        # client-go polls every 2 to 4.4 s, so the leaders end at different moments of that.
        for number in range(10):
            leader, gap = cluster.succeed(leader, number / 2)
            gaps.append(gap)
        print(f"| client-go with its defaults | polls | {statistics.median(gaps[1:]):,.0f} |")


if __name__ == "__main__":
    main(sys.argv[1], float(sys.argv[2]), int(sys.argv[3]))

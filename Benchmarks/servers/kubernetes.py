# SPDX-License-Identifier: Apache-2.0
"""An API server of Kubernetes with its etcd, from the programs in .build-tools."""

import http.client
import json
import secrets
import ssl
import subprocess
import time
from contextlib import ExitStack, closing
from pathlib import Path

from .processes import Process, free_port, temporary_folder

TOOLS = Path(__file__).resolve().parents[2] / ".build-tools"


class Cluster:
    """An API server with the namespace `default`, and one user who may do everything."""

    def __init__(self, stack: ExitStack) -> None:
        self.stack = stack
        self.folder = temporary_folder(stack)
        self.port = free_port()
        self.token = secrets.token_hex()
        self.url = f"kubernetes://default?kubeconfig={self.folder}/config"
        self.write_configuration()
        client = f"http://127.0.0.1:{free_port()}"
        peer = f"http://127.0.0.1:{free_port()}"
        self.start(
            "etcd/bin/etcd",
            f"--listen-client-urls={client}",
            f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster=default={peer}",
        )
        server = self.start(
            "kubernetes-server/bin/kube-apiserver",
            f"--etcd-servers={client}",
            f"--secure-port={self.port}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            "--tls-cert-file=cert",
            "--tls-private-key-file=key",
            "--token-auth-file=tokens",
            "--anonymous-auth=false",
            "--service-account-issuer=bench",
            "--service-account-key-file=key",
            "--service-account-signing-key-file=key",
            "--service-cluster-ip-range=192.0.2.0/24",
            "--audit-policy-file=policy",
            "--audit-log-path=audit",
        )
        server.wait_until_ready("the API server", lambda: self.get("/api/v1/namespaces/default"))
        # The server is still busy with its start.
        time.sleep(3)

    def write_configuration(self) -> None:
        config = {
            "current-context": "c",
            "clusters": [{"name": "c", "cluster": {"server": f"https://127.0.0.1:{self.port}", "certificate-authority": "cert"}}],
            "users": [{"name": "u", "user": {"token": self.token}}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        }
        rule = {"level": "Metadata", "users": ["bench"], "omitStages": ["ResponseStarted", "ResponseComplete"]}
        (self.folder / "config").write_text(json.dumps(config))
        (self.folder / "policy").write_text(json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [rule]}))
        (self.folder / "tokens").write_text(f"{self.token},bench,bench\n")
        request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=api -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert"
        subprocess.run(request.split(), cwd=self.folder, check=True, capture_output=True)

    def url_through(self, port: int) -> str:
        """The URL for a client that reaches the server through another loopback port."""
        config = json.loads((self.folder / "config").read_text())
        config["clusters"][0]["cluster"]["server"] = f"https://127.0.0.1:{port}"
        file = self.folder / f"config-{port}"
        if not file.exists():
            file.write_text(json.dumps(config))
        return f"kubernetes://default?kubeconfig={file}"

    def start(self, program: str, *options: str) -> Process:
        """Starts a program of .build-tools beside the kubeconfig `config`. No variable can point it to another cluster."""
        return Process(self.stack, ["env", "-i", str(TOOLS / program), *options], self.folder)

    def get(self, path: str) -> str:
        """The server's reply; empty if the request fails."""
        context = ssl.create_default_context(cafile=self.folder / "cert")
        with closing(http.client.HTTPSConnection("127.0.0.1", self.port, timeout=10, context=context)) as connection:
            try:
                connection.request("GET", path, headers={"Authorization": f"Bearer {self.token}"})
                reply = connection.getresponse()
                return reply.read().decode() if reply.status == 200 else ""
            except OSError:
                return ""

    def request_count(self) -> int:
        """The user's requests so far, from the audit log."""
        return (self.folder / "audit").read_bytes().count(b"\n")

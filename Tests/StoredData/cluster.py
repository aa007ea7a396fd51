"""An API server of Kubernetes with its etcd on loopback, from the programs that `scripts/test` installs."""

import json
import secrets
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from processes import free_port, server, wait_until

TOOLS = Path(__file__).resolve().parents[2] / ".build-tools"


@dataclass
class API:
    kubeconfig: Path

    def get(self, path: str) -> str:
        """The server's reply; empty if the request fails."""
        kubectl = f"{TOOLS}/kubernetes-client/bin/kubectl"
        line = [kubectl, f"--kubeconfig={self.kubeconfig}", "get", "--raw", path]
        environment = {"HOME": str(self.kubeconfig.parent)}
        return subprocess.run(line, env=environment, check=False, capture_output=True, text=True).stdout


def write_credentials(folder: Path, port: int) -> Path:
    """Writes the server's key and certificate, and the administrator's token. Returns the kubeconfig."""
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost"]
    request += ["-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key", "-out", "certificate"]
    subprocess.run(request, cwd=folder, check=True, capture_output=True)
    token = secrets.token_hex()
    (folder / "tokens").write_text(f"{token},admin,admin,system:masters\n")
    place = {"server": f"https://127.0.0.1:{port}", "certificate-authority": f"{folder}/certificate"}
    settings = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "local",
        "clusters": [{"name": "local", "cluster": place}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "local", "context": {"cluster": "local", "user": "admin"}}],
    }
    kubeconfig = folder / "kubeconfig"
    kubeconfig.write_text(json.dumps(settings))
    kubeconfig.chmod(0o600)
    return kubeconfig


@contextmanager
def cluster() -> Iterator[API]:
    """Yields a server with the namespace `default`."""
    port = free_port()
    client = f"http://127.0.0.1:{free_port()}"
    peer = f"http://127.0.0.1:{free_port()}"
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as data:
        api = API(write_credentials(Path(folder), port))
        etcd = [
            f"{TOOLS}/etcd/bin/etcd",
            f"--data-dir={data}/etcd",
            f"--listen-client-urls={client}",
            f"--advertise-client-urls={client}",
            f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster=default={peer}",
        ]
        api_server = [
            f"{TOOLS}/kubernetes-server/bin/kube-apiserver",
            f"--etcd-servers={client}",
            f"--secure-port={port}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            f"--tls-cert-file={folder}/certificate",
            f"--tls-private-key-file={folder}/key",
            f"--token-auth-file={folder}/tokens",
            f"--service-account-issuer=https://127.0.0.1:{port}",
            f"--service-account-key-file={folder}/certificate",
            f"--service-account-signing-key-file={folder}/key",
            "--service-cluster-ip-range=192.0.2.0/24",
        ]
        with server(["env", "-i", *etcd], data), server(["env", "-i", *api_server], folder):
            wait_until("the API server", lambda: api.get("/api/v1/namespaces/default") != "")
            yield api

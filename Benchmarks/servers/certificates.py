# SPDX-License-Identifier: Apache-2.0
"""A new CA, and its certificate for a server on 127.0.0.1."""

import subprocess
from contextlib import ExitStack

from .processes import temporary_folder


class Certificates:
    def __init__(self, stack: ExitStack) -> None:
        folder = temporary_folder(stack)
        self.ca = folder / "ca"
        self.certificate = folder / "certificate"
        self.key = folder / "key"
        common = "openssl req -x509 -newkey rsa:2048 -nodes"
        ca = f"{common} -subj /CN=bench-ca -keyout ca-key -out ca -addext keyUsage=critical,keyCertSign"
        extensions = "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
        server = f"{common} -subj /CN=bench -keyout key -out certificate -CA ca -CAkey ca-key {extensions}"
        for request in (ca, server):
            subprocess.run(request.split(), cwd=folder, check=True, capture_output=True)

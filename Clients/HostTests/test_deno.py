"""Deno asks for a missing permission only in a terminal, so these tests run in one."""

import json
import re
import sys

from javascript import CLIENT, PACKAGE, JavaScriptTest
from support import PROGRAMS
from terminal import TerminalProcess


class DenoTest(JavaScriptTest):
    def deno_run(self, client):
        """The start of a command that imports the package from the folder or URL `client`."""
        imports = self.folder / "imports.json"
        imports.write_text(json.dumps({"imports": {PACKAGE: f"{client}/mod.js"}}))
        return [self.program(".venv/bin/deno"), "run", "--quiet", f"--import-map={imports}"]

    def serve_client(self):
        """Returns the host and port."""
        server = self.start(sys.executable, "-u", "-m", "http.server", "0", "--bind", "127.0.0.1", "--directory", CLIENT)
        [announcement] = self.wait_for_lines(server, "Serving HTTP on")
        return re.search(r"127\.0\.0\.1:\d+", announcement)[0]

    def expect_no_prompt(self, *deno_run):
        """The program may not run flock. So it waits inside its lock, while the test checks that it is alone."""
        name = self.name("terminal")
        rival = self.start_rival(name)
        program = self.start(*deno_run, "--allow-run=dlock", PROGRAMS / "interactive.mjs", name, kind=TerminalProcess)
        self.wait_for_waiters(name, 1, needs=[program])
        self.assertEqual(program.output(), "")

        self.release_rival(rival)
        self.wait_for_lines(program, "inside")
        self.run_to_end("flock", "-n", name, "true")
        self.expect_held(name)

        program.send_line()
        self.expect_success(program)
        self.assertEqual(program.output().split(), ["inside", "released"])
        self.expect_to_become_free(name)

    def test_a_checkout_needs_only_the_permission_to_run_dlock(self):
        self.expect_no_prompt(*self.deno_run(CLIENT.as_uri()))

    def test_an_import_over_http_needs_no_further_permission(self):
        address = self.serve_client()
        self.expect_no_prompt(*self.deno_run(f"http://{address}"), f"--allow-import={address}")

    def test_an_import_over_http_locks(self):
        address = self.serve_client()
        permissions = [f"--allow-import={address}", "--allow-run=dlock,flock"]
        self.expect_locks_to_work(*self.deno_run(f"http://{address}"), *permissions, PROGRAMS / "imports.mjs")

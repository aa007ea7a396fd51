"""A process in a pseudo-terminal."""

import os
import pty
import select

from support import Process


class TerminalProcess(Process):
    def __init__(self, command, folder, environment):
        self.terminal, far_end = pty.openpty()
        self.screen = b""
        try:
            streams = {"stdin": far_end, "stdout": far_end, "stderr": far_end}
            # setsid makes it the controlling terminal, as a shell's is.
            super().__init__(["setsid", "--ctty", *command], folder, environment, start_new_session=False, **streams)
        finally:
            os.close(far_end)

    def output(self):
        while select.select([self.terminal], [], [], 0)[0]:
            try:
                data = os.read(self.terminal, 4096)
            except OSError:
                # Linux reports EIO once the process has ended.
                break
            if not data:
                break
            self.screen += data
        return self.screen.decode(errors="replace").replace("\r\n", "\n")

    def has_ended(self):
        """Nobody answers Deno's prompt, so it counts as the end."""
        return super().has_ended() or "Deno requests" in self.output()

    def send_line(self):
        os.write(self.terminal, b"\n")

    def kill(self):
        super().kill()
        os.close(self.terminal)

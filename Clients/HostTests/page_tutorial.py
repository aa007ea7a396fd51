"""Types the tutorial into an interactive bash, block by block, and compares what it prints with the page."""

import re
import socket
import subprocess
import termios

from manual import BLOCK_OR_HEADING
from support import ROOT, HostTest
from terminal import TerminalProcess

PAGE = ROOT / "docs/start/tutorial.md"
END_OF_BLOCK = "end of block"
JOB_NOTICE = re.compile(r"\[\d+\][-+ ]")
VARYING_PARTS = {
    r"\S+ \(pid \d+": "HOST (pid PID",
    r"token \d+": "token TOKEN",
    r"\b\d+ s\b": "TIME",
}


def read_steps():
    """Each block of commands, with the output that the page prints after it."""
    steps = []
    for match in BLOCK_OR_HEADING.finditer(PAGE.read_text()):
        if match["language"] == "sh":
            steps.append((match["code"], ""))
        elif match["language"] == "text":
            steps[-1] = (steps[-1][0], match["code"])
        elif match["code"]:
            raise ValueError(f"This block is neither commands nor output:\n{match['code']}")
    return steps


def comparable_lines(output):
    for pattern, placeholder in VARYING_PARTS.items():
        output = re.sub(pattern, placeholder, output)
    return [line for line in output.splitlines() if line and not JOB_NOTICE.match(line)]


def kill_jobs(shell):
    """Jobs have process groups of their own, and each guard has a session of its own. They may be stopped."""
    session = str(shell.popen.pid)
    members = subprocess.run(["pgrep", "-d,", "-s", session], capture_output=True, text=True, check=False).stdout.strip()
    if members:
        subprocess.run(["pkill", "-KILL", "-P", members], check=False)
        subprocess.run(["pkill", "-KILL", "-s", session], check=False)


class TutorialTests(HostTest):
    def reserve_port(self):
        """The socket does not listen, so Redis can use its port, but the kernel gives it to nobody else."""
        reservation = socket.socket()
        self.addCleanup(reservation.close)
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        return reservation.getsockname()[1]

    def start_shell(self):
        """Its terminal shows neither prompts nor what is typed."""
        folder = str(self.folder)
        self.environment |= {"DLOCK_STORE": f"{folder}/store", "HOME": folder, "TMPDIR": folder, "LC_ALL": "C"}
        shell = self.start("bash", "--norc", "--noediting", "-i", kind=TerminalProcess)
        self.addCleanup(kill_jobs, shell)
        settings = termios.tcgetattr(shell.terminal)
        settings[3] &= ~termios.ECHO
        termios.tcsetattr(shell.terminal, termios.TCSANOW, settings)
        self.paste(shell, "PS1= PS2= PROMPT_COMMAND=; echo\n")
        return shell

    def paste(self, shell, commands):
        """Returns what the commands have printed when the prompt is back."""
        count = len(shell.lines(END_OF_BLOCK))
        with open(shell.terminal, "w", closefd=False) as keyboard:
            keyboard.write(f"{commands}echo {END_OF_BLOCK}\n")
        self.wait_for_lines(shell, END_OF_BLOCK, count + 1)
        return shell.output().split(END_OF_BLOCK)[count]

    def test_the_commands_print_what_the_page_shows(self):
        for name in ("redis-server", "sqlite3", "pkill"):
            self.program(name)
        steps = read_steps()
        [port_step] = [index for index, (commands, _) in enumerate(steps) if re.fullmatch(r"port=\d+\n", commands)]
        steps[port_step] = (f"port={self.reserve_port()}\n", "")

        shell = self.start_shell()
        for commands, output in steps:
            printed = self.paste(shell, commands)
            self.assertEqual(comparable_lines(printed), comparable_lines(output), f"The output of:\n{commands}")

        self.assertEqual(self.paste(shell, "jobs -p\n").strip(), "", "A job is left.")
        self.assertEqual(list(self.folder.glob("tmp.*")), [], "The folder is left.")

# SPDX-License-Identifier: Apache-2.0
"""Runs the tests in parts, two side by side, with the simulations and the light parts beside them, and prints their times.

    parts.py BUNDLE LOGS [--quick | --part NAME ...] [--share K/N]
    parts.py --list

BUNDLE is the program with all tests, LOGS a folder for what each part writes. Exits with 1 if a test fails, or if one is
skipped while CI is set in the environment. DLOCK_SKIP_PARTS names parts to leave out.
"""

import argparse
import collections
import compileall
import dataclasses
import os
import pathlib
import re
import subprocess
import sys
import time
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait

TESTS = pathlib.Path(__file__).resolve().parents[2] / "Tests"


@dataclasses.dataclass(frozen=True)
class Part:
    """Tests that run in a process of their own: tests of the command fork, and a fork would keep the files of other tests open."""

    name: str
    folders: tuple[str, ...] = ()
    """Below Tests. A folder inside one of these may have a part of its own."""
    width: int = 3
    """How many tests run at a time. More of those that compute would only make each other wait."""
    is_quick: bool = False
    """Whether it is among those of `--quick`."""
    only_computes: bool = False
    """Whether no real time counts in it. It then runs beside the other parts, at a lower priority."""
    is_light: bool = False
    """Whether it mostly waits, and uses about a third of a core. One of these runs beside the other parts."""
    has_one_thread: bool = False
    """Whether it runs as under `swift test`: on one thread, as a manual clock needs it (Tests/Support/COneThread)."""
    repeats: bool = False
    """Whether its tests also run in another part."""
    command: tuple[str, ...] = ()
    """For tests that are not written in Swift, in place of folders. `{programs}` is the folder of the built programs."""


def integration(*folders: str) -> tuple[str, ...]:
    return tuple(f"Integration/{folder}" for folder in folders)


# Those of the portable tests that use real time, and so also run on all threads.
# LockStoresTests also has the tests of ConfigurationSupport, which `swift test` leaves out.
CONCURRENT = tuple(
    f"Portable/{folder}" for folder in ("DistributedLocksTests/Examples", "FileLocksTests", "LockStoresTests", "NetworkSupportTests")
)
IN_NO_PART = ("Support", *integration("AllStoresTests/Soak"))
"""The one test of the first is for `swift test`; scripts/versions, scripts/chaos and scripts/soak run the others."""

IS_SOAK = "DLOCK_SOAK" in os.environ
SILENCE_LIMIT = 86_400 if IS_SOAK else 900
"""For how many seconds no test of a part may begin or end. A limit for the whole part would end it on a slow machine."""

RUNNING: set[str] = set()
"""The names of the parts that have begun, and not ended."""

# The longest first. Those that mostly wait, for servers, sessions and elections, stand between those that compute.
PARTS = [
    Part("zookeeper-simulation", integration("SimulationTests/ZooKeeper"), only_computes=True),
    Part("simulation", integration("SimulationTests"), only_computes=True),
    Part("model", command=("scripts/model",), only_computes=True),
    Part("command", integration("DLockProcessTests")),
    Part("faults", integration("AllStoresTests/Faults"), width=6),
    Part("clients", integration("AllStoresTests/Clients"), width=6),
    Part("portable", ("Portable",), is_quick=True, has_one_thread=True),
    Part("chaos", integration("AllStoresTests/Chaos"), width=1),
    Part("conformance", integration("AllStoresTests"), width=6, is_quick=True),
    Part("kubernetes", integration("KubernetesServerTests"), width=1, is_light=True),
    Part("zookeeper-ensembles", integration("ZooKeeperServerTests/Ensemble"), width=4),
    Part("redis-topologies", integration("RedisServerTests/Topologies"), width=5),
    Part("lock-kinds", integration("AllStoresTests/LockKinds"), width=2, is_light=True),
    Part("redis", integration("RedisServerTests"), width=4, is_light=True),
    Part("zookeeper", integration("ZooKeeperServerTests"), width=5, is_light=True),
    Part("postgres", integration("PostgresServerTests"), width=4),
    Part("zookeeper-load", integration("ZooKeeperServerTests/Load"), width=2),
    Part("distance", integration("AllStoresTests/Distance"), width=3, is_light=True),
    Part("examples", command=(".venv-examples/bin/python", "-B", "scripts/lib/examples.py", "{programs}")),
    Part("zookeeper-fake", integration("ZooKeeperServerTests/FakeServer")),
    Part("redis-fake", integration("RedisServerTests/FakeServer"), is_light=True),
    Part("certificates", integration("AllStoresTests/Certificates")),
    Part("files", integration("FileProcessTests")),
    Part("harness", integration("AllStoresTests/Harness"), is_quick=True),
    Part("all-threads", CONCURRENT, is_quick=True, repeats=True),
    Part("threaded-schedules", ("Portable/DistributedLocksTestingTests/Schedules",), repeats=True),
    Part("reaper", command=(sys.executable, "-B", "scripts/lib/reaper_test.py")),
]
# A target that has no part above gets one of its own.
PARTS += [
    Part(target.name, integration(target.name))
    for target in sorted((TESTS / "Integration").glob("*Tests"))
    if not any(f"Integration/{target.name}" in part.folders for part in PARTS)
]


@dataclasses.dataclass(frozen=True)
class Outcome:
    """What became of a part."""

    part: Part
    log: pathlib.Path
    exit_code: int
    seconds: float

    def text(self) -> str:
        return self.log.read_text(errors="replace")

    def counts(self) -> tuple[int, int]:
        """How many tests ran, and how many of these failed; a process that did not end as it should counts as a failed test."""
        text = self.text()
        total = re.findall(r"(?:Test run with|^Ran) (\d+) tests?", text, re.MULTILINE)
        failed = len(set(re.findall(r"^✘ Test (?!run with)(.+?) (?:with \d+ test cases )?failed after", text, re.MULTILINE)))
        return int(total[-1]) if total else 0, max(failed, int(self.exit_code != 0))

    def skips(self) -> list[str]:
        """The reason for each test, or case of a test, that was skipped."""
        text = self.text()
        by_trait = re.findall(r'^➜ Test .*? skipped(?:: "(.*)"|\.)$', text, re.MULTILINE)
        return [reason or "no reason given" for reason in by_trait + re.findall(r"^➜ Skipped: (.*)", text, re.MULTILINE)]

    def failures(self) -> str:
        """What the log says of each failure. If the process did not get to its end: its last words, and its open tests."""
        lines = self.text().splitlines()
        signs = re.compile(r"recorded an issue|^error:|Fatal error|: FAILED, see|^(FAIL|FAILED|ERROR): ")
        shown = sorted({n for i, line in enumerate(lines) if signs.search(line) for n in range(i, min(i + 7, len(lines)))})
        report = [lines[n][:1000] for n in shown[:200]]
        ended = "\n".join(line for line in lines if line[:1] in "✔✘➜")
        if report and "Test run with" in ended:
            return "\n".join(report)
        begun = (match[1] for line in lines if (match := re.fullmatch(r"◇ Test (?!run |case )(.+) started\.", line)))
        open_tests = [test for test in begun if not re.search(rf"{re.escape(test)} (with .+ )?(passed|failed|was) ", ended)]
        return "\n".join([*report, "-- the last lines:", *lines[-20:], "-- begun, and not ended:", *open_tests])


def owner(file: pathlib.Path) -> str:
    """The innermost folder with a file that a part names, or that is in no part."""
    folders = [folder for part in PARTS if not part.repeats for folder in part.folders] + list(IN_NO_PART)
    return max((folder for folder in folders if file.is_relative_to(TESTS / folder)), key=len)


def selection(part: Part) -> list[str]:
    """The options that select the tests of a part. The ID of a test begins with its target, and ends with its file."""
    targets: dict[str, list[str]] = {}
    for folder in part.folders:
        for file in sorted((TESTS / folder).rglob("*.swift")):
            if "@Test" in file.read_text() and (part.repeats or owner(file) == folder):
                targets.setdefault(file.relative_to(TESTS).parts[1], []).append(re.escape(file.name))
    if not targets:
        sys.exit(f"scripts/lib/parts.py: the part {part.name} has no tests")
    return [word for target, files in targets.items() for word in ("--filter", rf"^{target}\..*/({'|'.join(files)}):")]


def check_targets(bundle: str) -> None:
    """The targets with tests are those in Tests/Portable and Tests/Integration. Any other one would never run."""
    command = [bundle, "--testing-library", "swift-testing", "--list-tests"]
    tests = subprocess.run(command, capture_output=True, check=True, text=True).stdout.splitlines()
    built = {test.partition(".")[0] for test in tests if not test.startswith("TestSupport.SkippedTests/")}
    folders = {target.name for group in ("Portable", "Integration") for target in (TESTS / group).glob("*Tests")}
    if strays := built ^ folders:
        sys.exit(f"not both in Package.swift and in Tests/Portable or Tests/Integration: {', '.join(sorted(strays))}")


def minutes(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def ends(process: subprocess.Popen[bytes], log: pathlib.Path, limit: int) -> bool:
    """Waits for a process for as long as its tests go on beginning and ending."""
    events, since = 0, time.monotonic()
    while time.monotonic() - since < limit:
        try:
            process.wait(10)
            return True
        except subprocess.TimeoutExpired:
            # Other lines do not count: a client that hangs may go on writing warnings.
            text = log.read_bytes()
            present = sum(text.count(f"\n{sign}".encode()) for sign in "◇✔✘")
            if present > events:
                events, since = present, time.monotonic()
    return False


def run(part: Part, bundle: str, logs: pathlib.Path) -> Outcome:
    """Runs the tests of a part; what hangs is ended."""
    command = [sys.executable, str(pathlib.Path(__file__).with_name("reaper.py"))]
    # A shell lets what it runs in the background ignore signals, and tests of signals would inherit that.
    command += ["env", "--default-signal", "--unset=SWIFT_DETERMINISTIC_HASHING"]
    # Each start of Node would parse these certificates, and no test needs them.
    command += ["--unset=NODE_EXTRA_CA_CERTS"]
    command += ["nice"] if part.only_computes else []
    if part.command:
        command += [word.format(programs=pathlib.Path(bundle).parent) for word in part.command]
    else:
        command += [bundle, "--testing-library", "swift-testing", *selection(part)]
    environment = {"SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH": str(part.width), "NO_COLOR": "1"}
    if part.has_one_thread:
        environment["DLOCK_ONE_THREAD"] = "1"
    # A single simulation test computes for minutes.
    limit = SILENCE_LIMIT * (3 if part.only_computes else 1)
    log = logs / f"{part.name}.log"
    start = time.monotonic()
    RUNNING.add(part.name)
    with log.open("w") as output:
        process = subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=output,
            env=environment | os.environ,
        )
        if not ends(process, log, limit):
            process.terminate()
            process.wait()
            output.write(f"\nerror: {part.name} hangs: no test has begun or ended for {minutes(limit)}\n")
    cpu = float(process.communicate()[0] or 0)
    RUNNING.discard(part.name)
    outcome = Outcome(part, log, process.returncode, time.monotonic() - start)
    total, failed = outcome.counts()
    verdict = f"   {failed} FAILED" if failed else ""
    print(f"{part.name:22}{total:6} tests {minutes(outcome.seconds):>7} {cpu:6.0f} CPU s{verdict}", flush=True)
    return outcome


def wait_for(runs: list[Future[Outcome]], start: float) -> None:
    """Waits for the runs. Says how far they are, whenever none has ended for a minute."""
    pending = set(runs)
    while pending:
        ended, pending = wait(pending, timeout=60, return_when=FIRST_COMPLETED)
        if not ended:
            done = sum(one.done() for one in runs)
            names = ", ".join(sorted(RUNNING.copy()))
            print(f"testing {minutes(time.monotonic() - start):>6}  {done} of {len(runs)} parts are done; running: {names}", flush=True)


def share(text: str) -> slice:
    """Reads K/N as every Nth part, from the Kth."""
    number, count = map(int, text.split("/"))
    if not 1 <= number <= count:
        raise ValueError(text)
    return slice(number - 1, None, count)


def chosen_parts(options: argparse.Namespace) -> list[Part]:
    if options.part:
        parts = [part for part in PARTS if part.name in options.part]
    else:
        skipped = os.environ.get("DLOCK_SKIP_PARTS", "").split()
        parts = [part for part in PARTS if part.name not in skipped and (part.is_quick or not options.quick)]
    shared: list[Part] = parts[options.share]
    if not shared:
        sys.exit("scripts/test: these options select no part")
    return shared


def main() -> int:
    if sys.argv[1:] == ["--list"]:
        print("\n".join(part.name for part in PARTS))
        return 0
    arguments = argparse.ArgumentParser(prog="scripts/test")
    arguments.add_argument("bundle")
    arguments.add_argument("logs", type=pathlib.Path)
    arguments.add_argument("--quick", action="store_true")
    arguments.add_argument("--part", action="append", choices=[part.name for part in PARTS])
    arguments.add_argument("--share", type=share, default=slice(None))
    options = arguments.parse_args()
    options.logs.mkdir(parents=True, exist_ok=True)
    check_targets(options.bundle)
    # The tests start Python many times, and write no bytecode themselves. Without it, each start would compile the client.
    compileall.compile_dir(TESTS.parent / "Clients", quiet=1)

    parts = chosen_parts(options)
    # The largest loads of the soak need a core: 2,000 clients in one process cannot keep up their heartbeats with less.
    lanes = 1 if IS_SOAK else 2
    print(f"Running the tests in {len(parts)} parts; their output is in {options.logs}.", flush=True)
    start = time.monotonic()
    with ThreadPoolExecutor(lanes) as usual, ThreadPoolExecutor(2) as computing, ThreadPoolExecutor(1) as light:
        runs = []
        for part in parts:
            pool = computing if part.only_computes else light if part.is_light and not IS_SOAK else usual
            runs.append(pool.submit(run, part, options.bundle, options.logs))
        try:
            wait_for(runs, start)
            outcomes = [one.result() for one in runs]
        finally:
            # After Ctrl-C no further part begins.
            for one in runs:
                one.cancel()
    for outcome in outcomes:
        if outcome.counts()[1]:
            print(f"\n== {outcome.part.name}: failed; all of it is in {outcome.log} ==\n{outcome.failures()}")
    total, failed = (sum(counts) for counts in zip(*(outcome.counts() for outcome in outcomes)))
    reasons = collections.Counter(reason for outcome in outcomes for reason in outcome.skips())
    for reason, count in sorted(reasons.items()):
        print(f"skipped {count}: {reason}")
    is_incomplete = bool(reasons) and bool(os.environ.get("CI"))
    if is_incomplete:
        print("error: in CI no test may be skipped")
    print(f"{total - failed} passed, {failed} failed, {reasons.total()} skipped")
    return 1 if failed or is_incomplete else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)

"""Runs the code blocks of the manual as they are printed. The tests of each page are in a file `page_NAME.py`."""

import re
import shutil
import sys
import textwrap

from javascript import CLIENT, PACKAGE
from support import ROOT

FILE_NAMES = {"python": "example.py", "js": "example.mjs", "sh": "example.sh"}
BLOCK_OR_HEADING = re.compile(r"^( *)```(?P<language>\w*)\n(?P<code>.*?)^\1```$|^#+ (?P<heading>[^\n]+)$", re.MULTILINE | re.DOTALL)
LOCAL = re.compile(r'(?:(?<=DLOCK_STORE=)|(?<=--store )|(?<=Locks\("))local\b')
NEEDS_STORE = re.compile(r"^```\w+\n(?:(?!```).*\n)*?.*(Locks\(\)|dlock lead|(?<!--store local) --(once-\w+|slot|sequence|one-of) )", re.MULTILINE)


def code_blocks(page):
    """Maps (heading, language) to the blocks of that language under that heading."""
    blocks = {}
    heading = None
    for match in BLOCK_OR_HEADING.finditer((ROOT / page).read_text()):
        if match["heading"]:
            heading = match["heading"]
        else:
            blocks.setdefault((heading, match["language"]), []).append(textwrap.dedent(match["code"]))
    return blocks


def runs(heading, *languages):
    """Repeats a test for the examples under a heading. The test gets the language, and has a new folder and store each time.

    `self.blocks` has the code of that language under the heading.
    """

    def decorate(test):
        def repeat(self):
            for language in languages:
                with self.subTest(language):
                    self.setUp()
                    self.language = language
                    self.blocks = code_blocks(self.page)[heading, language]
                    test(self, language)
                self.doCleanups()

        repeat.examples = {(heading, language) for language in languages}
        return repeat

    return decorate


class PageTests:
    """Mix this into a `HostTest`, and set `page`. A temporary folder stands in for the store `local`."""

    page = None
    languages = ("python", "js")
    """Each block in these languages needs a test."""

    def setUp(self):
        super().setUp()
        self.environment["DLOCK_STORE"] = str(self.folder / "store")
        # As on a terminal. An unbuffered print writes each word separately, so a log line could land inside its line.
        startup = self.folder / ".startup"
        startup.mkdir()
        (startup / "sitecustomize.py").write_text("import sys\nsys.stdout.reconfigure(line_buffering=True)\n")
        self.environment["PYTHONPATH"] += f":{startup}"
        self.environment.pop("PYTHONUNBUFFERED", None)
        shutil.copytree(CLIENT, self.folder / "node_modules" / PACKAGE, ignore=shutil.ignore_patterns("test"))

    def example(self, index=0):
        """Saves a block of the current `runs` test, and returns the command that runs it."""
        path = self.folder / f"{index}-{FILE_NAMES[self.language]}"
        path.write_text(self.isolated(self.blocks[index]))
        if self.language == "js":
            return [self.program("node"), path]
        return [sys.executable, path] if self.language == "python" else ["bash", "-e", path]

    def isolated(self, code):
        return LOCAL.sub(str(self.folder / "store"), code)

    def write_script(self, name, text):
        """Stands in for a program of the reader's, such as ./backup.sh."""
        path = self.folder / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o700)

    def test_the_reader_has_named_a_store_before_an_example_needs_one(self):
        """`setUp` takes that step for the reader."""
        text = (ROOT / self.page).read_text()
        if first := NEEDS_STORE.search(text):
            self.expect("export DLOCK_STORE=" in text[: first.end()], f"No store is named for: {first[0]}")

    def test_each_example_has_a_test(self):
        tested = set()
        for name in dir(type(self)):
            tested |= getattr(getattr(type(self), name), "examples", set())
        printed = {key for key in code_blocks(self.page) if key[1] in self.languages}
        self.assertEqual(printed - tested, set())

"""Tests how pages are prepared for the site, and the check of links. Run it with `scripts/docs --test`."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

import griffe
from command_reference import command_reference
from conversion import PageError, convert
from javascript_reference import javascript_reference
from markdown import markdown
from navigation import Entry, Navigation, repeated_titles
from pages import NOT_SEARCHED, Pages
from prepare import menu
from private_defaults import PrivateDefaults
from python_reference import python_reference

EXTENSIONS = ["attr_list", "sane_lists", "tables", "toc", "pymdownx.superfences", "pymdownx.tabbed"]

MANUAL_PAGE = r""".Dd December 23, 2026
.Dt DLOCK 1
.Os
.Sh NAME
.Nm dlock
.Nd locks
.Sh SYNOPSIS
.Nm dlock Cm run Oo Ar options Oc Ar name Oo Fl - Oc Ar command ...
.Nm dlock Cm runs
.Sh COMMANDS
.Ss dlock run
A lock\(aqs *name* is <b> [c](d) {e}; see \(aqdlock stores\(aq.
.Bd -literal -offset indent -compact
\&./a \-\- \(aq\en\(aq
.Ed
.Pp
.Sy Common options
.Bl -tag -width Ds
.It Fl w , Fl -wait Ar duration
See docs/a\-b.md#c.
.It Fl -one-of Ar a,b,...
Hold one.
.El
.Ss dlock runs
Run more.
.Pp
\-\-wait: as with dlock run.
.Sh ENVIRONMENT
.Bl -tag -width Ds
.It Ev DLOCK_A , DLOCK_B
For
.Nm
with
.Fl -zone ,
as in
.Xr flock 1 .
.El
.Sh FILES
.Bl -tag -width Ds
.It Pa /run/dlock
A folder.
.El
"""

DECLARATIONS = """\
export interface Options {
    each?: string;
    slot?: undefined;
}
export type Result = {
    ran: true;
};
export class Locks {
    /**
     * Steps:
     * * runs `body`
     */
    once(): void;
    once(
        options: Options,
    ): Result;
    readonly name: string;
}
export class AnError extends Error {}
"""


def elements(page: str, path: str) -> list[ElementTree.Element]:
    """Renders a page as the generator does. Returns the elements at an XPath."""
    html = markdown(page, extensions=EXTENSIONS)
    return ElementTree.fromstring(f"<page>{html}</page>").findall(path)


def contents(page: str, path: str) -> list[str]:
    return ["".join(element.itertext()).strip() for element in elements(page, path)]


def attributes(page: str, path: str, name: str) -> list[str | None]:
    return [element.get(name) for element in elements(page, path)]


def rendered(text: str, path: str) -> list[ElementTree.Element]:
    return elements(convert(text, lambda link: f"/{link}"), path)


def texts(text: str, path: str) -> list[str]:
    return contents(convert(text, str), path)


def folder_with(test: unittest.TestCase, files: dict[str, str]) -> Path:
    root = Path(test.enterContext(tempfile.TemporaryDirectory()))
    for path, text in files.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(text)
    return root


def tabs(*blocks: str) -> str:
    return "\n\n".join(["<!-- tabs -->", *blocks, "<!-- end tabs -->", ""])


class ConversionTests(unittest.TestCase):
    def test_lists_nest_at_two_and_three_spaces(self) -> None:
        page = "Steps:\n1. one\n   * a\n     * deep\n2. two\n   lines\n"
        self.assertEqual(texts(page, "ol/li/ul/li/ul/li"), ["deep"])
        self.assertEqual(texts(page, "ol/li[2]"), ["two lines"])

    def test_a_code_block_stays_in_its_list_item(self) -> None:
        page = "3. Run:\n   ```sh\n   a\n\n     b\n   ```\n   Then wait.\n4. Stop.\n"
        self.assertEqual(texts(page, "ol[@start='3']/li[1]//code"), ["a\n\n  b"])
        self.assertEqual(texts(page, "ol/li/p"), ["Run:", "Then wait.", "Stop."])

    def test_cells_keep_pipes_and_braces(self) -> None:
        page = "| a | b | c |\n|---|---|--:|\n| `x \\| y` | x \\| y | key {name} |\n"
        self.assertEqual(texts(page, ".//td"), ["x | y", "x | y", "key {name}"])

    def test_only_the_cells_of_a_wide_table_have_labels(self) -> None:
        long = "a text of several words"
        wide = f'| a | `b` | "c" | d |\n|---|---|---|---|\n| {long} | {long} | `{long}` | |\n'
        self.assertEqual([cell.get("data-label") for cell in rendered(wide, ".//td")], ["a", "b", "'c'", None])
        self.assertEqual(texts(wide, ".//td"), [long, long, long, ""])
        self.assertEqual(rendered(f"| a | b |\n|---|---|\n| {long} | {long} |\n", ".//td[@data-label]"), [])

    def test_headings_have_the_anchors_of_github(self) -> None:
        page = "## `--wait` & more\n## From 0.5.0\n## Limits\n## Limits\n"
        anchors = [heading.get("id") for heading in rendered(page, "h2")]
        self.assertEqual(anchors, ["--wait--more", "from-050", "limits", "limits-1"])

    def test_links_are_resolved_but_code_is_not(self) -> None:
        page = "[`a`](a.md) `f[0](x)` [b][label]\n\n[label]: b.md\n"
        self.assertEqual([link.get("href") for link in rendered(page, ".//a")], ["/a.md", "/b.md"])
        self.assertEqual(texts(page, "p/code"), ["f[0](x)"])

    def test_each_language_gets_a_tab(self) -> None:
        block = tabs("**Shell**", "```sh\nls\n```", "**Python**", "Prose.")
        self.assertEqual(texts(block + block, "div[2]/label"), ["Shell", "Python"])
        self.assertEqual(texts(block, "div/div"), ["ls", "Prose."])

    def test_malformed_tabs_are_refused(self) -> None:
        pages = {
            "no end": "<!-- tabs -->\n\n**Shell**\n\na\n\n**Swift**\n\nb\n",
            "no start": "<!-- end tabs -->\n",
            "misspelt comment": "<!-- tab -->\n",
            "unknown label": tabs("**Shell**", "a", "**Swift**", "b", "**Node**", "c"),
            "wrong order": tabs("**Swift**", "a", "**Shell**", "b"),
            "text before a label": tabs("a", "**Shell**", "b", "**Swift**", "c"),
            "heading": tabs("**Shell**", "## a", "**Swift**", "b"),
            "empty tab": tabs("**Shell**", "**Swift**", "b"),
            "one tab": tabs("**Shell**", "a"),
        }
        for name, page in pages.items():
            with self.subTest(name), self.assertRaises(PageError):
                convert(page, str)

    def test_tabs_in_a_code_block_are_only_text(self) -> None:
        self.assertEqual(texts("```text\n<!-- tabs -->\n```\n", ".//code"), ["<!-- tabs -->"])


class PagesTests(unittest.TestCase):
    def collect(self, files: dict[str, str]) -> Pages:
        pages = Pages(folder_with(self, files), list(files))
        pages.add("README.md")
        return pages

    def test_linked_files_and_folders_become_pages(self) -> None:
        pages = self.collect({"README.md": "[a](code) [b](code/job.py)", "code/job.py": "pass", "unlinked.py": ""})
        self.assertEqual(set(pages.files), {"README.md", "code/README.md", "code/job.py.md"})
        self.assertIn(b"[a](code/README.md) [b](code/job.py.md)", pages.files["README.md"])
        self.assertIn(b"```py\npass\n```", pages.files["code/job.py.md"])

    def test_faults_name_their_page(self) -> None:
        pages = self.collect({"README.md": "[a](missing.md) [b](b.md)", "b.md": "[back](README.md)\n\n<!-- tabs -->\n"})
        self.assertEqual(pages.faults, ["README.md: no file missing.md", "b.md:3: <!-- end tabs --> is missing"])

    def test_only_pages_for_users_are_searched(self) -> None:
        paths = ["docs/guides/a.md", "docs/internals/b.md", "CHANGELOG.md", "CONTRIBUTING.md", "Tests/README.md"]
        pages = self.collect({"README.md": " ".join(f"[a]({path})" for path in paths)} | dict.fromkeys(paths, "# Title"))
        searched = {path for path, text in pages.files.items() if NOT_SEARCHED.encode() not in text}
        self.assertEqual(searched, {"README.md", "docs/guides/a.md"})

    def test_a_link_to_the_source_of_a_reference_leads_to_the_reference(self) -> None:
        sources = {"docs/man/dlock.1": MANUAL_PAGE, "Clients/JavaScript/mod.d.ts": DECLARATIONS}
        pages = self.collect({"README.md": " ".join(f"[a]({path})" for path in sources)} | sources)
        self.assertIn(b"[a](api/dlock.md) [a](api/javascript.md)", pages.files["README.md"])
        self.assertEqual(set(pages.files), {"README.md", "api/dlock.md", "api/javascript.md"})

    def test_what_a_reference_cannot_show_is_a_fault(self) -> None:
        cases = [
            ("docs/man/dlock.1", MANUAL_PAGE + ".Zz word\n", "mandoc: "),
            ("docs/man/dlock.1", MANUAL_PAGE + "A\n.Sy word\n", "cannot show <b> within a text"),
            ("docs/man/dlock.1", MANUAL_PAGE + ".Bl -bullet\n.It\nword\n.El\n", "cannot show <ul>"),
            ("Clients/JavaScript/mod.d.ts", "/** @deprecated */\nexport type A = 1;", "the comment of A has JSDoc tags"),
        ]
        for path, source, fault in cases:
            with self.subTest(fault):
                [found] = self.collect({"README.md": f"[a]({path})", path: source}).faults
                self.assertIn(f"{path}: {fault}", found)


class CommandReferenceTests(unittest.TestCase):
    page = command_reference(MANUAL_PAGE)

    def test_options_and_variables_have_headings_that_begin_with_their_names(self) -> None:
        titles = ["--wait <duration>, -w dlock run", "--one-of <a,b,...> dlock run", "DLOCK_A, DLOCK_B"]
        self.assertEqual(contents(self.page, "h3"), titles)
        self.assertEqual(attributes(self.page, "h3", "id"), ["dlock-run--wait", "dlock-run--one-of", "DLOCK_A"])

    def test_each_command_has_its_usage_and_examples(self) -> None:
        self.assertEqual(contents(self.page, "h2"), ["Commands", "dlock run", "dlock runs", "Environment", "Files"])
        blocks = ["dlock run [<options>] <name> [--] <command> ...", "./a -- '\\n'", "dlock runs"]
        self.assertEqual(contents(self.page, ".//pre"), blocks)

    def test_help_is_not_read_as_markdown(self) -> None:
        self.assertIn("A lock's *name* is <b> [c](d) {e}; see dlock stores.", contents(self.page, "p"))

    def test_punctuation_follows_a_macro_without_a_blank(self) -> None:
        self.assertEqual(contents(self.page, "p")[-1], "For dlock with --zone, as in flock(1).")

    def test_other_terms_are_items_of_a_list(self) -> None:
        self.assertEqual(contents(self.page, "ul/li"), ["/run/dlock: A folder."])

    def test_titles_of_groups_and_shared_options_are_not_searched(self) -> None:
        self.assertEqual(contents(self.page, "p[@data-search-exclude]"), ["Common options", "--wait: as with dlock run."])

    def test_pages_and_shared_options_are_links(self) -> None:
        self.assertEqual(attributes(self.page, ".//a", "href")[1:], ["../docs/a-b.md#c", "#dlock-run--wait"])


class JavaScriptReferenceTests(unittest.TestCase):
    page = javascript_reference(DECLARATIONS)

    def test_each_name_has_one_heading_and_the_main_class_is_first(self) -> None:
        self.assertEqual(attributes(self.page, "h2", "id"), ["Locks", "Options", "Result", "AnError"])
        self.assertEqual(attributes(self.page, "h3", "id"), ["Locks.once", "Locks.name", "Options.each"])

    def test_signatures_are_those_of_the_source(self) -> None:
        signatures = [
            "class Locks",
            "once(): void;\nonce(\n    options: Options,\n): Result;",
            "readonly name: string;",
            "interface Options",
            "each?: string;",
            "type Result = {\n    ran: true;\n};",
            "class AnError extends Error",
        ]
        self.assertEqual(contents(self.page, ".//pre"), signatures)

    def test_comments_are_markdown_and_types_are_links(self) -> None:
        self.assertEqual(contents(self.page, "ul/li/code"), ["body"])
        self.assertEqual(attributes(self.page, ".//a", "href")[1:], ["#Options", "#Result"])


class PythonReferenceTests(unittest.TestCase):
    def test_a_private_default_is_hidden(self) -> None:
        source = "def f(a, b=_OMITTED, c='_', d=None): ..."
        with griffe.temporary_visited_module(source, extensions=griffe.Extensions(PrivateDefaults())) as module:
            defaults = [parameter.default for parameter in module["f"].parameters]
        self.assertEqual(defaults, [None, "...", "'_'", "None"])

    def test_the_python_reference_has_each_exported_name(self) -> None:
        page = python_reference('__all__ = ["AnError", "Locks", "Other"]')
        names = [line.removeprefix("::: distributed_locks.") for line in page.splitlines() if line.startswith(":::")]
        self.assertEqual(names, ["Locks", "Lease", "Run", "Other", "AnError", "testing"])


class NavigationTests(unittest.TestCase):
    def test_the_index_gives_sections_and_titles(self) -> None:
        index = (
            "[Ignored](b.md)\n## Start\n* [first](a.md), [a part](b.md#part), [`dlock`](c.md), [again](a.md)\n"
            "## More\n| page | more |\n|---|---|\n| [Redis](b.md) | [command](man/dlock.1), [code](a.py) |\n"
        )
        expected = {
            "Start": [{"First": "docs/a.md"}, {"dlock": "docs/c.md"}],
            "More": [{"Redis": "docs/b.md"}, {"Command": "api/dlock.md"}],
        }
        self.assertEqual(Navigation("docs/README.md", index).sections, expected)

    def test_the_index_of_the_internals_fills_their_tab(self) -> None:
        manual = Navigation("docs/README.md", "## Internals\n[Index](internals/README.md)")
        internals = Navigation("docs/internals/README.md", "## Design\n[A](a.md)")
        expected = [{"Index": "docs/internals/README.md"}, {"Design": [{"A": "docs/internals/a.md"}]}]
        self.assertEqual(menu(manual, internals)[-1], {"Internals": expected})

    def test_repeated_titles_are_found_at_any_depth(self) -> None:
        entries: list[Entry] = [{"A": "a.md"}, {"B": [{"B": "b.md"}, {"C": [{"A": "c.md"}]}]}]
        self.assertEqual(repeated_titles(entries), ["A"])


class LinkCheckTests(unittest.TestCase):
    """Runs scripts/lib/docs.py in a small repository."""

    def faults(self, files: dict[str, str]) -> list[str]:
        pages = {"docs/a-b.md": "# A\n```sh\n# comment\n```\n## A\n", "docs/operating/troubleshooting.md": "", "SECURITY.md": ""}
        root = folder_with(self, pages | files)
        subprocess.run(["git", "init", "--quiet"], cwd=root, check=True)
        script = Path(__file__).resolve().parents[1] / "docs.py"
        result = subprocess.run([sys.executable, script], cwd=root, check=False, capture_output=True, text=True)
        self.assertEqual((result.returncode, result.stderr), (1 if result.stdout else 0, ""))
        return result.stdout.splitlines()

    def test_good_links_pass(self) -> None:
        files = {
            "Sources/A.swift": '"See docs/a-b.md#a-1." // https://example.org/docs/other.md',
            "docs/man/dlock.1": r"docs/a\-b.md#a",
            "README.md": "[a](docs/a-b.md#a)\n\n[b]: docs/a-b.md\n",
            "Tests/StoredData/old.txt": "docs/gone.md",
        }
        self.assertEqual(self.faults(files), [])

    def test_broken_links_are_found_in_every_kind_of_file(self) -> None:
        files = {
            "Clients/JavaScript/src/a.js": "throw Error('see docs/gone.md');",
            "Clients/Python/README.md": "`docs/a-b.md#comment`, `Examples/gone.py`",
            "Clients/Python/a.py": '"""See SECURITY.md#gone."""',
            "README.md": "[a](docs/gone.md)\n\n[b]: gone.md\n",
            "Sources/A.swift": '"See docs/a-b.md#a-2."',
            "docs/man/dlock.1": r"docs/a\-c.md",
        }
        expected = [
            "Clients/JavaScript/src/a.js: no file docs/gone.md",
            "Clients/Python/README.md: no heading docs/a-b.md#comment",
            "Clients/Python/README.md: no file Examples/gone.py",
            "Clients/Python/a.py: no heading SECURITY.md#gone",
            "README.md: no file docs/gone.md",
            "README.md: no file gone.md",
            "Sources/A.swift: no heading docs/a-b.md#a-2",
            "docs/man/dlock.1: no file docs/a-c.md",
        ]
        self.assertCountEqual(self.faults(files), expected)


if __name__ == "__main__":
    unittest.main()

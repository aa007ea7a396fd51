"""Tests how pages are prepared for the site. Run it with `scripts/docs --test`."""

import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

from conversion import PageError, convert
from markdown import markdown
from navigation import Navigation
from pages import Pages
from python_reference import python_reference

EXTENSIONS = ["attr_list", "sane_lists", "tables", "toc", "pymdownx.superfences", "pymdownx.tabbed"]


def rendered(text: str, path: str) -> list[ElementTree.Element]:
    """Converts and renders a page as the generator does. Returns the elements at an XPath."""
    converted = convert(text, lambda link: f"/{link}")
    html = markdown(converted, extensions=EXTENSIONS)
    return ElementTree.fromstring(f"<page>{html}</page>").findall(path)


def texts(text: str, path: str) -> list[str]:
    return ["".join(element.itertext()).strip() for element in rendered(text, path)]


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
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for path, text in files.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text)
        pages = Pages(root, list(files))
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

    def test_the_python_reference_has_each_exported_name(self) -> None:
        page = python_reference('__all__ = ["AnError", "Locks", "Other"]')
        names = [line.removeprefix("::: distributed_locks.") for line in page.splitlines() if line.startswith(":::")]
        self.assertEqual(names, ["Locks", "Lease", "Run", "Other", "AnError", "testing"])


class NavigationTests(unittest.TestCase):
    def test_the_index_gives_sections_titles_and_groups(self) -> None:
        index = (
            "[Ignored](b.md)\n## Start\n* [first](a.md), [a part](b.md#part), [`dlock`](c.md), [again](a.md)\n"
            "## Stores\n| store | more |\n|---|---|\n| [Redis](b.md) | [failures](d.md) |\n"
        )
        expected = {
            "Start": [{"First": "m/a.md"}, {"dlock": "m/c.md"}],
            "Stores": [{"Redis": [{"Overview": "m/b.md"}, {"Failures": "m/d.md"}]}],
        }
        self.assertEqual(Navigation("m/README.md", index).sections, expected)


if __name__ == "__main__":
    unittest.main()

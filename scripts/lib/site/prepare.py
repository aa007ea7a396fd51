"""Writes the input of the site's generator into an empty folder: the pages, and a configuration with their navigation.

Usage: prepare.py FOLDER [URL]. Prints each fault, and exits with 1 if there is one.
"""

import json
import shutil
import subprocess
import sys
from pathlib import Path

from navigation import Entry, Navigation, repeated_titles
from pages import Pages

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
INDEX = "docs/README.md"
INTERNALS_INDEX = "docs/internals/README.md"
HOME_PAGES = {
    "Overview": "README.md",
    "All pages": INDEX,
    "Changelog": "CHANGELOG.md",
    "Security": "SECURITY.md",
}


def tracked_files() -> list[str]:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    output = subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout
    return sorted(path for path in output.split("\0") if (ROOT / path).is_file())


def menu(manual: Navigation, internals: Navigation) -> list[Entry]:
    """The sections of the manual are the tabs. Those of the internals are groups in the tab "Internals"."""
    home: list[Entry] = [{title: page} for title, page in HOME_PAGES.items() if page not in manual.pages]
    groups: list[Entry] = [{title: entries} for title, entries in internals.sections.items()]
    sections = {"Home": home, **manual.sections}
    sections["Internals"] = [*sections["Internals"], *groups]
    return [{title: entries} for title, entries in sections.items() if entries]


def write_pages(pages: Pages, folder: Path) -> None:
    for path, content in pages.files.items():
        file = folder / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
    shutil.copytree(HERE / "assets", folder / "assets")


def write_configuration(entries: list[Entry], url: str | None, file: Path) -> None:
    configuration = {
        "INHERIT": str(HERE / "zensical.yml"),
        "site_url": url,
        "nav": entries,
    }
    # JSON is a subset of YAML.
    file.write_text(json.dumps(configuration, indent=2))


def main(folder: str, url: str = "") -> int:
    tracked = tracked_files()
    manual = [path for path in tracked if path.startswith("docs/") and path.endswith(".md") and path != INDEX]
    pages = Pages(ROOT, tracked)
    for path in [*HOME_PAGES.values(), *manual]:
        pages.add(path)
    navigation = Navigation(INDEX, pages.read(INDEX))
    internals = Navigation(INTERNALS_INDEX, pages.read(INTERNALS_INDEX))
    entries = menu(navigation, internals)
    write_pages(pages, Path(folder, "pages"))
    write_configuration(entries, url or None, Path(folder, "zensical.yml"))

    listed = navigation.pages | internals.pages
    faults = pages.faults + [f"{path}: no section of an index links to it" for path in manual if path not in listed]
    faults += [f'two pages have the title "{title}" in the indexes' for title in repeated_titles(entries)]
    for fault in faults:
        print(fault, file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

# SPDX-License-Identifier: Apache-2.0
"""Tests of the wrapper in wording.py. scripts/lint runs them."""

import unittest

from wording import WIDTH, wrap_file

LONG = " ".join(["word"] * 40)


class Wrapper(unittest.TestCase):
    def test_text_between_two_links_is_wrapped(self) -> None:
        text = f"/// See ``Lease/release()`` {LONG} and ``Lease/detach()``."
        lines = wrap_file("a.swift", text).split("\n")
        self.assertEqual(" ".join(line.removeprefix("/// ") for line in lines), text.removeprefix("/// "))
        self.assertLessEqual(max(map(len, lines)), WIDTH)
        self.assertGreater(min(map(len, lines[:-1])), WIDTH - len(" ``Lease/detach()``."))

    def test_code_stays_on_one_line(self) -> None:
        for code in ("`dlock run --wait 30s`", "``a `b` c``"):
            for count in range(15, 30):
                self.assertIn(code, wrap_file("a.md", f"``Lease`` {'word ' * count}{code} {LONG}"))

    def test_tables_stay(self) -> None:
        with_bars = ["| a | b |", "|---|:-:|", f"| {LONG} | c |", "| d | e |"]
        without_bars = ["a | b", "--- | ---", f"{LONG} | c", "d | e"]
        for rows in (with_bars, without_bars):
            for first, rest in (("", ""), ("   ", "   "), ("1. Text:\n   ", "   "), ("- ", "  ")):
                table = first + f"\n{rest}".join(rows)
                comment = "\n".join(f"    /// {line}" for line in table.split("\n"))
                with self.subTest(table):
                    self.assertEqual(wrap_file("a.md", table), table)
                    self.assertEqual(wrap_file("a.swift", comment), comment)

    def test_text_after_a_table_is_wrapped(self) -> None:
        for start in ("\n", "- "):
            wrapped = wrap_file("a.md", f"a | b\n--- | ---\n{start}{LONG}")
            self.assertLessEqual(max(map(len, wrapped.split("\n"))), WIDTH)

    def test_blocks_of_code_stay(self) -> None:
        text = f"```swift\n{LONG}\n```"
        self.assertEqual(wrap_file("a.md", text), text)


if __name__ == "__main__":
    unittest.main()

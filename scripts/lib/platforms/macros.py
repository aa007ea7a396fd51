# SPDX-License-Identifier: Apache-2.0
"""Replaces the most frequent macros of Swift Testing with functions.

Their arguments are still type-checked. Their expansions are the same on every system, and take most of the compiler's time.
"""

import re

DETAILS = "_: @autoclosure () -> Testing.Comment? = nil, sourceLocation: Testing.SourceLocation? = nil"

# For the interface of the module Testing.
DECLARATIONS = f"""
public func _expect(_: Swift.Bool, {DETAILS})
public func _require(_: Swift.Bool, {DETAILS}) throws
public func _require<T>(_: T?, {DETAILS}) throws -> T
"""


def without_macros(source: str) -> str:
    """Forms with a label, such as `#expect(throws:)` and `@Test(arguments:)`, remain."""
    source = re.sub(r"#(expect|require)\((?!\s*\w+:)", r"_\1(", source)
    return re.sub(r"@Test(?=\s)", "     ", source)

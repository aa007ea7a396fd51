"""The heading of an option, a variable or a member in a generated reference."""


def entry_heading(title: str, *, name: str, anchor: str) -> str:
    """The table of contents shows only `name`."""
    return f'### {title} {{ id="{anchor}" data-toc-label="{name}" .entry }}'

# SPDX-License-Identifier: Apache-2.0
"""Draws pictures as SVG that can be read on light and on dark pages.

A colour has a name, and the viewer's preference decides which of its two values is shown. Pages do not always follow that
preference, so each picture brings its own background.
"""

from xml.sax.saxutils import escape

# The width of a page on GitHub, so that text has the size that it is drawn with.
WIDTH = 830

# Of each colour the value on light and the value on dark.
COLORS = {
    "paper": ("#ffffff", "#0d1117"),
    "panel": ("#f6f8fa", "#161b22"),
    "edge": ("#d1d9e0", "#3d444d"),
    "ink": ("#1f2328", "#e6edf3"),
    "soft": ("#59636e", "#9198a1"),
    "held": ("#1a7f37", "#3fb950"),
    "waits": ("#9a6700", "#d29922"),
    "lost": ("#cf222e", "#f85149"),
    "ours": ("#d4501a", "#f0883e"),
    "others": ("#8a94a6", "#6e7681"),
}

SANS = "system-ui, -apple-system, 'Segoe UI', 'Noto Sans', 'DejaVu Sans', sans-serif"
MONO = "ui-monospace, SFMono-Regular, Menlo, Consolas, 'DejaVu Sans Mono', monospace"


class Picture:
    """A picture as wide as a page. Coordinates are in pixels, from its upper left corner."""

    def __init__(self, title: str, height: float) -> None:
        self.title = title
        self.height = height
        self.shapes: list[str] = []
        self.box(0.5, 0.5, WIDTH - 1, height - 1, "paper", edge="edge", radius=8)

    def box(
        self, x: float, y: float, width: float, height: float, fill: str, *, edge: str = "", radius: float = 4, tint: float = 1
    ) -> None:
        """A rectangle. With a `tint` below 1 what lies under it shows through."""
        place = f'x="{x:g}" y="{y:g}" width="{width:g}" height="{height:g}" rx="{radius:g}"'
        opacity = "" if tint == 1 else f' fill-opacity="{tint:g}"'
        self.shapes.append(f'<rect class="{fill}" {place} fill="currentColor"{opacity}/>')
        if edge:
            self.shapes.append(f'<rect class="{edge}" {place} fill="none" stroke="currentColor"/>')

    def line(self, *points: tuple[float, float], color: str = "edge", arrow: bool = False) -> None:
        """A line through `points`."""
        path = " ".join(f"{x:g},{y:g}" for x, y in points)
        self.shapes.append(f'<polyline class="{color}" points="{path}" fill="none" stroke="currentColor" stroke-width="1.5"/>')
        if arrow:
            self.arrow_head(points[-2], points[-1], color)

    def arrow_head(self, start: tuple[float, float], end: tuple[float, float], color: str) -> None:
        (x, y), (fromx, fromy) = end, start
        length = ((x - fromx) ** 2 + (y - fromy) ** 2) ** 0.5
        dx, dy = (x - fromx) / length * 7, (y - fromy) / length * 7
        corners = ((x, y), (x - dx - dy / 2, y - dy + dx / 2), (x - dx + dy / 2, y - dy - dx / 2))
        path = " ".join(f"{cornerx:.1f},{cornery:.1f}" for cornerx, cornery in corners)
        self.shapes.append(f'<polygon class="{color}" points="{path}" fill="currentColor"/>')

    def text(
        self,
        x: float,
        y: float,
        words: str,
        color: str = "ink",
        *,
        size: float = 13,
        anchor: str = "start",
        bold: bool = False,
        mono: bool = False,
    ) -> None:
        """A line of text that stands on `y`. In fixed width, each sign is 0.6 of `size` wide with every font."""
        attributes = f' font-size="{size:g}"' if size != 13 else ""
        attributes += f' text-anchor="{anchor}"' if anchor != "start" else ""
        attributes += ' font-weight="600"' if bold else ""
        if mono:
            attributes += f' font-family="{MONO}" xml:space="preserve" textLength="{len(words) * size * 0.6:g}"'
        self.shapes.append(f'<text class="{color}" x="{x:g}" y="{y:g}" fill="currentColor"{attributes}>{escape(words)}</text>')

    def __str__(self) -> str:
        light = " ".join(f".{name} {{ color: {value} }}" for name, (value, _) in COLORS.items())
        dark = " ".join(f".{name} {{ color: {value} }}" for name, (_, value) in COLORS.items())
        size = f'width="{WIDTH}" height="{self.height:g}" viewBox="0 0 {WIDTH} {self.height:g}"'
        head = [
            f'<svg xmlns="http://www.w3.org/2000/svg" {size} role="img" font-family="{SANS}" font-size="13">',
            f"<title>{escape(self.title)}</title>",
            f"<style>{light} @media (prefers-color-scheme: dark) {{ {dark} }}</style>",
        ]
        return "\n".join([*head, *self.shapes, "</svg>"]) + "\n"

"""State graphs that are small enough to look at: folded, laid out, and written as SVG or for other tools."""

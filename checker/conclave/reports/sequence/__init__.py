"""Sequence diagrams of traces: where everything stands, and the drawing as SVG or as text."""

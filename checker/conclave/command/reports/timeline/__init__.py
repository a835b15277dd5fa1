"""Shows the timeline of a run of programs: as text, as a sequence diagram, and on a page with the source."""

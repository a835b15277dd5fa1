"""The manual as a site, which ``python -m website`` builds with Sphinx. It is not part of the installed package.

A build has four steps, which ``build.py`` takes in order:

1. ``manual.py`` copies the Markdown into a temporary folder, and adds the sidebar and the generated pages,
   such as those of ``reference.py``.
2. Sphinx turns that folder into HTML, with the settings and hooks of ``rendering.py``. The Markdown is written for
   GitHub, so ``links.py`` translates each link. A linked file that is no page gets one from ``source_pages.py``.
3. ``broken_links.py`` follows every link of the finished HTML, whatever has written it.
4. ``output_folder.py`` replaces the files of the previous build, and no others.

``gallery.py`` generates a page for each shipped model and mistake.
``static/`` has the styles, and the script that shows excerpts in the results of a search.
"""

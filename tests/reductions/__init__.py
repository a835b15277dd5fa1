"""Each reduction meets each feature of the language, and is compared with the exact search.

``draft.py`` draws a small election, and ``features.py`` adds features to it. ``test_features.py`` holds their list
against the language. ``reductions.py`` forces a reduction on, and ``agreement.py`` judges what it finds.

``corpus.py`` has fixed checks, and ``test_counts.py`` pins what ``counting.py`` records of them.
"""

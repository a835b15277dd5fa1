"""The version of Conclave. The package metadata, ``--version`` and stored files take it from here."""

VERSION = "0.9.0"

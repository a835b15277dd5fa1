"""Parties that programs reach over the virtual network: Redis, ZooKeeper, Kubernetes and PostgreSQL.

Each speaks the real protocol, so programs use their real client libraries. A request that a server does not model is
refused, and what the documents of the real one leave open is a choice (``choices.py``). Start with ``server.py``, the
base class, which users may derive from, too; ``http_server.py`` adds JSON over HTTP.

The servers begin in ``redis_server.py``, ``zookeeper_server.py``, ``kubernetes_server.py`` and ``postgres/``; the
modules with the same prefix belong to them. ``parties.py`` gives programs the addresses and files that servers provide.
"""

"""Log formats of real systems. ``steps.py`` is the smallest example, and ``logs/format.py`` says what a format needs.

Each system has two or three modules. For MongoDB, ``mongodb.py`` defines ``FORMAT`` and turns entries into events,
``mongodb_acts.py`` extracts acts for the protocol rules, and ``mongodb_lines.py`` parses single lines.

``etcd.py``, ``hashicorp.py`` (Consul and Nomad), ``mongodb.py`` and ``rabbitmq.py`` give steps of ``models/raft.py``.
``patroni.py``, ``sentinel.py`` and ``zookeeper.py`` each have a shipped model of that name.
"""

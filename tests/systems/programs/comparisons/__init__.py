"""Holds the virtual machine against real processes and servers.

State machines of Hypothesis generate small programs from calls on sockets, files, threads, asyncio, clocks, random
numbers and logging. Each runs in real processes and on the virtual machine, which has to allow the real results. Others
send commands to a real Redis and a real PostgreSQL. ``test_exact.py`` lists the exact departures that no generated
program reaches.
"""

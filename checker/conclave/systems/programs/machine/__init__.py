"""The virtual machine of a process: its scheduler, clock, network, files, threads and entropy.

It replaces the modules that CPython has in C, such as ``_thread``, ``_socket``, ``posix`` and ``time``, and the real
standard library runs on top of them. What a real machine leaves open is a choice, which the checker explores. What this
one lacks becomes a refusal (``gaps.py``), not an exception that the program could catch. Start with ``scheduler.py``.

* Threads: ``threads.py``, ``spinning.py`` for busy loops, and ``event_loop.py`` for the timers of asyncio.
* Time: ``clock.py``, and ``arithmetic.py``, which finds the durations that a program compares with.
* The network: ``sockets.py``, ``polling.py`` and ``tls.py`` are what a program calls. ``network.py`` and ``ports.py``
  are the kernel behind them, and ``packets.py`` is what travels.
* Files: ``files.py`` has the calls, ``file_system.py`` chooses the volume, and ``volume.py`` is a file system.
* Deployment: ``signals.py``, ``hosts.py`` for one machine or several, and ``contested_port.py``.
* What differs between real processes: ``entropy.py``, ``set_order.py``, ``traits.py`` and ``pids.py``.
"""

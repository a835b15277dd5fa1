"""The virtual machine of a process: its scheduler, clock, network, files, threads and entropy."""

"""The memory of a worker includes that of the processes that it has started."""

import subprocess

from conclave.base.process_memory import proportional_bytes, resident_bytes, with_descendants


def test_descendants_are_found_and_ended_processes_have_no_memory():
    command = ["sh", "-c", "sh -c 'echo $$; read line'; true"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, **pipes) as worker, subprocess.Popen(command, **pipes) as other:
        child = int(worker.stdout.readline())
        other.stdout.readline()
        assert with_descendants(worker.pid) == [worker.pid, child]
        assert resident_bytes(child) > 0 and proportional_bytes(child) > 0
    assert resident_bytes(child) == proportional_bytes(child) == 0

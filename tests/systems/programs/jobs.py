"""Runs scripts as the first steps of fresh processes of a program."""

import textwrap

from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.systems.actors.process import ActorEvent, ActorMove, EventKind
from conclave.systems.actors.sandbox import Retuned, capture_output, without_collector
from conclave.systems.programs.process import ProgramProcess

NODE = """\
from conclave import Program
class Node(Program):
    claims = ()
    def main(self):
        if job := vars(self._runtime).get("job"):
            self.result = self._runtime.run_job(job).get("result")
"""


class Jobs:
    """Runs scripts, each as the first step of a fresh process, on the same libraries."""

    def __init__(self, directory):
        self.directory = directory
        (directory / "node.py").write_text(NODE)
        self.behavior = Rebinder.of(find_model(str(directory / "node.py"))(n=1)).for_search()._tables.behavior
        self.modules = self.behavior.modules
        self.count = 0

    def run(self, source):
        self.count += 1
        path = self.directory / f"job_{self.count}.py"
        path.write_text(textwrap.dedent(source))
        while True:
            process = ProgramProcess(self.behavior.config, 0, self.modules)
            process.job = str(path)
            process.run_job = self._execute
            try:
                with without_collector(), capture_output():
                    process.take(ActorMove(ActorEvent(EventKind.START)))
                    return process.actor.result
            except Retuned:
                continue
            finally:
                process.close()

    def _execute(self, path):
        module = self.modules.new_module("job", path)
        self.modules.execute(module)
        return vars(module)

"""The compilation target."""

from dataclasses import dataclass
from functools import cache
from typing import Any

from llvmlite import binding


@dataclass(frozen=True)
class Processor:
    """An LLVM target: its triple, CPU name and feature string."""

    triple: str
    name: str
    features: str

    @property
    def architecture(self) -> str:
        """LLVM's name of the instruction set, such as x86-64 or aarch64."""
        return str(binding.Target.from_triple(self.triple).name)

    def target_machine(self, level: int) -> Any:
        """Create a target machine with optimization level 0 to 3. The caller owns it."""
        target = binding.Target.from_triple(self.triple)
        return target.create_target_machine(cpu=self.name, features=self.features, opt=level, jit=True)


@cache
def host_processor() -> Processor:
    binding.initialize_native_target()
    binding.initialize_native_asmprinter()
    try:
        features = binding.get_host_cpu_features().flatten()
    except RuntimeError:  # Unknown to LLVM; rely on the features that the CPU name implies.
        features = ""
    return Processor(binding.get_default_triple(), binding.get_host_cpu_name(), features)

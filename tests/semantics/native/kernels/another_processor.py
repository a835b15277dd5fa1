"""A processor that is not the one that the tests run on, most often."""

from __future__ import annotations

from llvmlite import binding

from conclave.semantics.native.kernels.processor import Processor

ARM_ELF = b"\xb7\x00"
"""What tells in the first bytes of an object file that it is for 64-bit ARM."""


def another_processor() -> Processor:
    """Any 64-bit ARM, which LLVM compiles for on every machine."""
    binding.initialize_all_targets()
    binding.initialize_all_asmprinters()
    return Processor("aarch64-unknown-linux-gnu", "", "")

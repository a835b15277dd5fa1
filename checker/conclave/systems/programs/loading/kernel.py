"""Lets the kernel keep compiled code from the real network and disk.

With Syscall User Dispatch (Linux 5.11, x86-64), each system call of a thread becomes a signal. Its handler performs the
calls that only compute or read installed code, and fails all others. Unlike seccomp and Landlock, this can be switched
off again, so the same thread can write reports, and can go back to the caller of ``check``.

It guards against accidents, and is no defense against hostile code.
"""

import ctypes
import errno
import mmap
import os
import platform
import struct
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import cache
from typing import NamedTuple

from conclave.systems.actors.real_effects import lifted

# The places of registers in the context that a signal's handler gets.
_RDI = 8
_RSI = 9
_RDX = 12

_CHANGES = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC


class _Rule(NamedTuple):
    """A call is allowed if the path in one register is readable, and the masked value of another is within a limit."""

    path: int = 0
    tested: int = 0
    limit: int = 0
    is_allowed: bool = True
    mask: int = 0


_HARMLESS = """
read=0 close=3 fstat=5 lseek=8 mmap=9 mprotect=10 munmap=11 brk=12 rt_sigaction=13 rt_sigprocmask=14 ioctl=16 pread64=17
sched_yield=24 mremap=25 madvise=28 getpid=39 uname=63 getcwd=79 gettimeofday=96 getrlimit=97 getrusage=98
sysinfo=99 times=100 getuid=102 getgid=104 geteuid=107 getegid=108 getppid=110 sigaltstack=131 prctl=157 arch_prctl=158
gettid=186 time=201 futex=202 sched_getaffinity=204 getdents64=217 restart_syscall=219 clock_gettime=228
clock_getres=229 exit_group=231 tgkill=234 mbind=237 get_mempolicy=239 prlimit64=302 getcpu=309 getrandom=318
membarrier=324
"""
_RULES = {
    **{int(call.partition("=")[2]): _Rule() for call in _HARMLESS.split()},
    **dict.fromkeys((1, 20), _Rule(tested=_RDI, limit=2, mask=0xFFFFFFFF)),  # write and writev, to the standard streams
    72: _Rule(tested=_RSI, mask=0x400),  # fcntl, but not as os.dup calls it: the descriptor may be a virtual one
    2: _Rule(_RDI, _RSI, mask=_CHANGES),  # open
    257: _Rule(_RSI, _RDX, mask=_CHANGES),  # openat
    **dict.fromkeys((4, 6, 21, 89), _Rule(_RDI)),  # stat, lstat, access, readlink
    **dict.fromkeys((262, 267, 269, 332, 439), _Rule(_RSI)),  # the same, relative to a directory
    **dict.fromkeys((76, 82, 83, 84, 87, 90), _Rule(_RDI, is_allowed=False)),  # the path is only for the message
}
_DEEDS = {
    **dict.fromkeys(range(41, 56), "uses a real socket"),
    **dict.fromkeys((56, 57, 58, 59, 435), "starts a real thread or process"),
    **dict.fromkeys((7, 23, 35, 230, 232, 270, 271), "waits in real time"),
    **dict.fromkeys((1, 20), "writes to a real file or socket"),
    72: "uses a real file by its descriptor",
}
_SYSTEM_PATHS = """
/lib/ /lib64/ /usr/lib/ /usr/lib64/ /usr/local/lib/ /usr/share/zoneinfo /etc/ld.so. /etc/localtime /dev/urandom
/proc/sys/vm/ /proc/self/maps /proc/cpuinfo /sys/devices/system/cpu /sys/kernel/mm/
/proc/self/cgroup /proc/self/mountinfo /sys/fs/cgroup
"""
"""What the C library and the loader of shared objects read by themselves, and Rust to count the processors."""

_CALLS = 512
_CALLBACK = mmap.PAGESIZE
_TABLE = _CALLBACK + 8
_PATHS = _TABLE + 8 * _CALLS
_SIZE = 1 << 18

_HANDLER = f"""
.intel_syntax noprefix
.text
start:
    mov eax, 15                         # rt_sigreturn, to which the handler returns
    syscall
    ud2
.p2align 4
    push rbx                            # the handler
    lea rbx, [rdx + 40]                 # the registers of the interrupted call
    mov rax, [rbx + 8 * 13]             # its number
    xor r9d, r9d                        # its path
    cmp rax, 15
    je leave_other_handler
    cmp rax, {_CALLS}
    jae deny

    lea r8, [rip + start + {_TABLE}]
    lea r8, [r8 + 8 * rax]              # its rule
    movzx ecx, byte ptr [r8]
    test ecx, ecx
    cmovnz r9, [rbx + 8 * rcx]
    cmp byte ptr [r8 + 3], 0
    je deny
    movzx ecx, byte ptr [r8 + 1]
    mov ecx, [rbx + 8 * rcx]
    and ecx, [r8 + 4]
    movzx edx, byte ptr [r8 + 2]
    cmp ecx, edx
    ja deny
    test r9, r9
    jz allow

    lea r8, [rip + start + {_PATHS}]
next_prefix:                            # each has its length before it
    movzx ecx, word ptr [r8]
    test ecx, ecx
    jz ask
    lea rdi, [r8 + 2]
    lea r8, [rdi + rcx]
    mov rsi, r9
    repe cmpsb
    jne next_prefix

allow:
    mov rdi, [rbx + 8 * {_RDI}]
    mov rsi, [rbx + 8 * {_RSI}]
    mov rdx, [rbx + 8 * {_RDX}]
    mov r10, [rbx + 8 * 2]
    mov r8, [rbx]
    mov r9, [rbx + 8]
    syscall
    mov [rbx + 8 * 13], rax
    pop rbx
    ret

deny:
    mov qword ptr [rbx + 8 * 13], -{errno.EPERM}
    mov rdi, rax
    mov rsi, r9
    xor edx, edx
    call qword ptr [rip + start + {_CALLBACK}]
    pop rbx
    ret

ask:                                    # whether some other file may be read
    mov rdi, rax
    mov rsi, r9
    mov edx, 1
    call qword ptr [rip + start + {_CALLBACK}]
    cmp eax, 1
    mov rax, [rbx + 8 * 13]
    je allow
    mov qword ptr [rbx + 8 * 13], -{errno.EPERM}
    pop rbx
    ret

leave_other_handler:                    # such as that of Ctrl-C. Its call must be made on its own stack.
    lea rax, [rip + start]
    mov [rbx + 8 * 16], rax
    pop rbx
    ret
"""
_HANDLER_OFFSET = 16

_RT_SIGACTION = 13
_SIGSYS = 31
_SIGINFO_RESTORER_NODEFER = 0x44000004
_PRCTL = 157
_SET_SYSCALL_USER_DISPATCH = 59

Listener = Callable[[str, bool], bool]
"""Is told what a call would do, and whether that only reads. If so, it may allow the call by returning True."""


class Guard:
    """The handler in memory: a page of code, then the address of ``_report``, the rules, and the readable paths."""

    listener: Listener | None = None
    """Set while the guard is on."""

    def __init__(self) -> None:
        self._libc = ctypes.CDLL(None, use_errno=True)
        self._memory = mmap.mmap(-1, _SIZE, flags=mmap.MAP_PRIVATE)
        self._start = ctypes.addressof(ctypes.c_char.from_buffer(self._memory))
        self._memory.write(_assemble(_HANDLER))
        self._check(self._libc.mprotect(ctypes.c_void_p(self._start), _CALLBACK, mmap.PROT_READ | mmap.PROT_EXEC))

        self._callback = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_long, ctypes.c_char_p, ctypes.c_int)(self._report)
        struct.pack_into("Q", self._memory, _CALLBACK, ctypes.cast(self._callback, ctypes.c_void_p).value)
        for number, rule in _RULES.items():
            struct.pack_into("BBB?I", self._memory, _TABLE + 8 * number, *rule)

        self._readable: set[str] = set()
        self._memory.seek(_PATHS)
        # The empty path stands for a descriptor, which is open already.
        self.let_read(["\0", *_SYSTEM_PATHS.split()])

        self._on = [*map(ctypes.c_ulong, (1, self._start, _CALLBACK, 0))]  # calls from the handler's page go through
        self._off = [ctypes.c_ulong(0)] * 4
        self._switch(False)  # fails if the kernel lacks the feature
        action = struct.pack("4Q", self._start + _HANDLER_OFFSET, _SIGINFO_RESTORER_NODEFER, self._start, 0)
        self._check(self._libc.syscall(_RT_SIGACTION, _SIGSYS, action, None, ctypes.c_long(8)))

    def let_read(self, prefixes: Iterable[str]) -> None:
        """Allow reading what begins like one of these. With a null character at its end, a prefix is a whole path."""
        for prefix in set(prefixes) - self._readable:
            self._readable.add(prefix)
            encoded = os.fsencode(prefix)
            self._memory.write(struct.pack("H", len(encoded)) + encoded)

    def listen(self, listener: Listener | None) -> None:
        """Guard this thread, or with None, stop that."""
        if (listener is None) != (Guard.listener is None):
            self._switch(listener is not None)
        Guard.listener = listener

    def _switch(self, is_on: bool) -> None:
        self._check(self._libc.syscall(_PRCTL, _SET_SYSCALL_USER_DISPATCH, *(self._on if is_on else self._off)))

    def _check(self, result: int) -> None:
        if result:
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))

    def _report(self, number: int, path: bytes | None, only_reads: int) -> bool:
        if path is not None:
            deed = f"uses the real file {os.fsdecode(path)}"
        else:
            deed = _DEEDS.get(number, f"makes the real system call {number}")

        listener = Guard.listener
        with guarded(None):
            return listener is not None and listener(deed, bool(only_reads))


def _assemble(text: str) -> bytes:
    from llvmlite import binding

    binding.initialize_native_target()
    binding.initialize_native_asmprinter()
    binding.initialize_native_asmparser()
    module = binding.parse_assembly("\n".join(f'module asm "{line}"' for line in text.splitlines()))
    module.triple = binding.get_process_triple()

    machine = binding.Target.from_triple(module.triple).create_target_machine()
    file = binding.ObjectFileRef.from_data(machine.emit_object(module))
    return next(bytes(section.data()) for section in file.sections() if section.is_text() and section.size())


@cache
def guard() -> Guard | None:
    """Return the guard, or None if this system has none."""
    if sys.platform != "linux" or platform.machine() != "x86_64":
        return None
    try:
        with lifted():
            return Guard()
    except OSError:
        return None


def is_on() -> bool:
    return Guard.listener is not None


@contextmanager
def guarded(listener: Listener | None) -> Iterator[None]:
    """Guard this thread within the block. With None, lift the guard, for input and output of Conclave's own."""
    before = Guard.listener
    present = None if listener is before else guard()
    if present is None:
        yield
        return

    present.listen(listener)
    try:
        yield
    finally:
        present.listen(before)

"""Forbids io_uring as the default seccomp profiles of container engines do."""

import ctypes
import errno
import os
import struct

IO_URING_CALLS = (425, 426, 427)  # setup, enter and register have these numbers on x86-64 and arm64
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2
LOAD_NUMBER, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
ALLOW, FAIL_WITH = 0x7FFF0000, 0x00050000


def forbid_io_uring(error: int = errno.EPERM, calls: tuple[int, ...] = IO_URING_CALLS) -> None:
    """Makes the calls fail in this process and in all its later children. Docker returns EPERM, and Podman ENOSYS."""
    instructions = [(LOAD_NUMBER, 0, 0, 0)]
    for number in calls:
        instructions += [(JUMP_IF_EQUAL, 0, 1, number), (RETURN, 0, 0, FAIL_WITH | error)]
    instructions.append((RETURN, 0, 0, ALLOW))
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *each) for each in instructions))
    program = struct.pack("HP", len(instructions), ctypes.addressof(code))
    prctl = ctypes.CDLL(None, use_errno=True).prctl
    prctl.argtypes = [ctypes.c_int, ctypes.c_ulong, ctypes.c_char_p, ctypes.c_ulong, ctypes.c_ulong]
    # Root needs no such promise, and some tests run setuid programs.
    promised = os.geteuid() == 0 or prctl(PR_SET_NO_NEW_PRIVS, 1, None, 0, 0) == 0
    if not promised or prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, program, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "cannot install a seccomp filter")

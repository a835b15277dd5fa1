"""The module ``ssl`` of a program. Both ends of a connection are virtual, so TLS passes all bytes on as they are.

There is no handshake, no encryption and no verification, and a verdict names that among its assumptions. ``Context``
accepts any setting. It wraps a socket in a ``Socket``, or for asyncio two buffers in a ``Filter``; both only forward. A
program that needs the bytes of a certificate is refused. ``SSL`` holds the members that are replaced.
"""

import os
import ssl
from typing import Any

from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import of_process, refuse

_BUNDLE_VARIABLES = ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "SSL_CERT_FILE")


def certificate_bundles() -> dict[str, bytes]:
    """Return stand-ins for the bundles that the environment names. Libraries check that they exist."""
    paths = (os.environ.get(variable, "") for variable in _BUNDLE_VARIABLES)
    return {os.path.normpath(path): b"certificates" for path in paths if os.path.isabs(path)}


def _nothing(*arguments: Any, **keywords: Any) -> None:
    return None


def _no_certificate(*arguments: Any, **keywords: Any) -> Any:
    refuse("the program reads a TLS certificate", "virtual connections have none: leave the call out")


def _not_virtual(*arguments: Any, **keywords: Any) -> Any:
    refuse("the program calls a function of ssl that is not virtual", "use SSLContext.wrap_socket")


class _Session:
    """What ``SSLSocket`` and ``SSLObject`` have in common."""

    session = None
    session_reused = False
    do_handshake = selected_alpn_protocol = selected_npn_protocol = compression = _nothing
    get_channel_binding = _nothing

    def __init__(self, context: Context, server_side: bool, server_hostname: str | None) -> None:
        of_process().world.assumptions.add(departures.TLS)
        self.context = context
        self.server_side = server_side
        self.server_hostname = server_hostname

    def getpeercert(self, binary_form: bool = False) -> Any:
        """Return a certificate for the host that was asked for, since some libraries compare the names themselves."""
        if binary_form:
            _no_certificate()
        host = self.server_hostname
        if not host:
            return {}
        is_address = ":" in host or host.replace(".", "").isdigit()
        return {"subjectAltName": (("IP Address" if is_address else "DNS", host),)}

    def version(self) -> str:
        return "TLSv1.3"

    def cipher(self) -> tuple[str, str, int]:
        return "TLS_AES_256_GCM_SHA384", self.version(), 256

    def pending(self) -> int:
        return 0


class Socket(_Session):
    """An ``SSLSocket``. As the real one does, it takes the descriptor away from the socket that it wraps."""

    def __init__(self, context: Context, plain: Any, server_side: bool, server_hostname: str | None) -> None:
        super().__init__(context, server_side, server_hostname)
        timeout = plain.gettimeout()
        self._plain = type(plain)(plain.family, plain.type, plain.proto, plain.detach())
        self._plain.settimeout(timeout)

    def __getattr__(self, name: str) -> Any:
        if name == "_plain":
            raise AttributeError(name)
        return getattr(self._plain, name)

    def accept(self) -> tuple[Socket, Any]:
        plain, address = self._plain.accept()
        return Socket(self.context, plain, True, None), address

    def recv(self, size: int = 1024, flags: int = 0) -> Any:
        try:
            return self._plain.recv(size, flags)
        except BlockingIOError:
            raise _want_read() from None

    def read(self, size: int = 1024, buffer: Any = None) -> Any:
        return _into(buffer, self.recv(size if buffer is None else min(size, len(buffer))))

    def recv_into(self, buffer: Any, nbytes: int | None = None, flags: int = 0) -> Any:
        return self.read(nbytes or len(buffer), buffer)

    def write(self, data: Any) -> Any:
        return self._plain.send(data)

    def unwrap(self) -> Any:
        return self._plain

    def __enter__(self) -> Socket:
        return self

    def __exit__(self, *details: object) -> None:
        self._plain.close()


class Buffer:
    """A ``MemoryBIO`` whose content is part of the state."""

    def __init__(self) -> None:
        self._data = b""
        self._has_ended = False

    @property
    def pending(self) -> int:
        return len(self._data)

    @property
    def eof(self) -> bool:
        return self._has_ended and not self._data

    def read(self, size: int = -1) -> bytes:
        data = self._data if size < 0 else self._data[:size]
        self._data = self._data[len(data) :]
        return data

    def write(self, data: Any) -> int:
        self._data += bytes(data)
        return len(data)

    def write_eof(self) -> None:
        self._has_ended = True


class Filter(_Session):
    """An ``SSLObject``, as ``asyncio`` uses it."""

    unwrap = _nothing

    def __init__(self, context: Context, buffers: tuple[Buffer, Buffer], server_side: bool, host: str | None) -> None:
        super().__init__(context, server_side, host)
        self._incoming, self._outgoing = buffers

    def read(self, size: int = 1024, buffer: Any = None) -> Any:
        if not self._incoming.pending and not self._incoming.eof:
            raise _want_read()
        return _into(buffer, self._incoming.read(size if buffer is None else min(size, len(buffer))))

    def write(self, data: Any) -> int:
        return self._outgoing.write(data)


def _want_read() -> ssl.SSLError:
    return ssl.SSLWantReadError(ssl.SSL_ERROR_WANT_READ, "The operation did not complete (read)")


def _into(buffer: Any, data: bytes) -> bytes | int:
    if buffer is None:
        return data
    buffer[: len(data)] = data
    return len(data)


class Context:
    """An ``SSLContext``. It keeps its settings, and reads no files."""

    protocol = ssl.PROTOCOL_TLS_CLIENT
    verify_mode = ssl.CERT_REQUIRED
    check_hostname = True
    hostname_checks_common_name = True
    post_handshake_auth = False
    options = 0
    verify_flags = 0
    minimum_version = ssl.TLSVersion.TLSv1_2
    maximum_version = ssl.TLSVersion.MAXIMUM_SUPPORTED
    keylog_filename = sni_callback = None

    __init__ = load_cert_chain = load_default_certs = load_verify_locations = load_dh_params = _nothing
    set_alpn_protocols = set_ciphers = set_default_verify_paths = set_ecdh_curve = _nothing
    get_ca_certs = _no_certificate

    def wrap_socket(
        self,
        sock: Any,
        server_side: bool = False,
        do_handshake_on_connect: bool = True,
        suppress_ragged_eofs: bool = True,
        server_hostname: str | None = None,
        session: Any = None,
    ) -> Socket:
        return Socket(self, sock, server_side, server_hostname)

    def wrap_bio(
        self,
        incoming: Buffer,
        outgoing: Buffer,
        server_side: bool = False,
        server_hostname: str | None = None,
        session: Any = None,
    ) -> Filter:
        return Filter(self, (incoming, outgoing), server_side, server_hostname)


_CONTEXTS = ("create_default_context", "_create_default_https_context", "_create_unverified_context")
SSL: dict[str, Any] = {
    **dict.fromkeys(("SSLContext", "_create_stdlib_context", *_CONTEXTS), Context),
    "MemoryBIO": Buffer,
    "SSLObject": Filter,
    "SSLSocket": Socket,
    "get_server_certificate": _no_certificate,
    **dict.fromkeys(("wrap_socket", "create_connection"), _not_virtual),
}

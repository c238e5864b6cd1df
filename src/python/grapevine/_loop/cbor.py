"""As much of CBOR (RFC 8949) as a manifest uses: definite lengths and no tags. `decode` raises ValueError for anything else."""

from __future__ import annotations

import io
import struct
from typing import Any

_SIMPLE = {20: False, 21: True, 22: None}
_FLOATS = {25: ">e", 26: ">f", 27: ">d"}


def decode(data: bytes) -> Any:
    try:
        return _item(io.BytesIO(data))
    except (RecursionError, TypeError) as error:
        raise ValueError("its nesting is not that of a manifest") from error


def _item(stream: io.BytesIO) -> Any:
    major, info = divmod(_take(stream, 1)[0], 32)
    if major == 7 and info in _SIMPLE:
        return _SIMPLE[info]
    if major == 7 and info in _FLOATS:
        return struct.unpack(_FLOATS[info], _take(stream, struct.calcsize(_FLOATS[info])))[0]
    if major > 5 or info > 27:
        raise ValueError("it has an item that no manifest has")
    number = info if info < 24 else int.from_bytes(_take(stream, 1 << (info - 24)), "big")
    if major < 2:
        return number if major == 0 else -1 - number
    if major < 4:
        data = _take(stream, number)
        return data if major == 2 else data.decode()
    if major == 4:
        return [_item(stream) for _ in range(number)]
    return {_item(stream): _item(stream) for _ in range(number)}


def _take(stream: io.BytesIO, count: int) -> bytes:
    if count > len(stream.getbuffer()) - stream.tell():
        raise ValueError("it ends too early")
    return stream.read(count)

"""Keeps the control characters in a user's or a peer's text away from terminals, as util/control-characters.ts does."""

from __future__ import annotations

import logging
import re

# C0 except the line feed and the tab, DEL, and C1.
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


def visible(text: str) -> str:
    """Writes each control character as the escape that Python and JSON read, and CRLF as a line feed."""
    return _CONTROL.sub(lambda found: f"\\u{ord(found[0]):04x}", text.replace("\r\n", "\n"))


def _make_visible(record: logging.LogRecord) -> bool:
    message = record.getMessage()
    if _CONTROL.search(message):
        record.msg, record.args = visible(message), ()
    return True


logging.getLogger("grapevine").addFilter(_make_visible)

"""One process of the command line with `--json`, from its start to its end. It never outlives the `with` block, and installs no signal handler."""

from __future__ import annotations

import contextlib
import json
import linecache
import logging
import pickle
import queue
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import IO, Any, NamedTuple, Self

from .. import _daemon
from .errors import Raised, TrainingError, error_of, with_class_names

log = logging.getLogger("grapevine")

# Seconds between two looks at the process. On Windows a wait cannot be interrupted.
POLL_SECONDS = 0.1

# Seconds that a daemon has to leave: it stops its hosts within 30, and then gives each environment time to close.
LEAVING_SECONDS = 60.0

# Seconds for the last lines of a process that has ended; its children may hold the pipes open.
LAST_LINES_SECONDS = 1.0

# Lines of its standard error that explain a process which ended without an error of its own.
LAST_LINES = 5

Message = dict[str, Any]


class Command:
    """`show` takes each line that the environment prints. `data_dir` gets the copies of files that the environment empties."""

    def __init__(self, words: Sequence[str], show: Callable[[str], None] = lambda line: print(line, file=sys.stderr), data_dir: str | None = None) -> None:
        self._show = show
        self._error: Message | None = None
        self._remarks: list[str] = []
        self._last: list[str] = []
        self._lines: queue.SimpleQueue[tuple[IO[bytes], bytes]] = queue.SimpleQueue()
        line = [*_daemon.command(), *words, "--json"]
        # The environment's processes leave notes here: envs/python/server/grapevine_bridge/caller.py.
        self.folder = Path(tempfile.mkdtemp(prefix="grapevine-"))
        copies = {"GRAPEVINE_FILE_COPIES": str(Path(data_dir, "file-copies").resolve())} if data_dir else {}
        self._process = subprocess.Popen(
            line,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env={**_daemon.environment("train" if words[0] in ("start", "compare") else "policy"), "GRAPEVINE_NOTES": str(self.folder), **copies},
            **_daemon.apart(),
        )
        pipes = (self._process.stdout, self._process.stderr)
        self._readers = [threading.Thread(target=self._read, args=(pipe,), daemon=True) for pipe in pipes]
        for reader in self._readers:
            reader.start()
        self._deadline = float("inf")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self.hang_up()
            for _message in self.messages():
                pass
        finally:
            self.kill()
            shutil.rmtree(self.folder, ignore_errors=True)

    def say(self, message: Message | None) -> None:
        assert self._process.stdin is not None
        # A process that has ended says why, and one whose input is closed needs no answer.
        with contextlib.suppress(OSError, ValueError):
            self._process.stdin.write(json.dumps(message).encode() + b"\n")
            self._process.stdin.flush()

    def hang_up(self, seconds: float = LEAVING_SECONDS) -> None:
        """A daemon takes it for Ctrl-C. The process is killed if it is still there after `seconds`."""
        assert self._process.stdin is not None
        self._deadline = min(self._deadline, time.monotonic() + seconds)
        with contextlib.suppress(OSError):
            self._process.stdin.close()

    def interrupt(self) -> None:
        """Also reaches a daemon that is blocked while an environment is constructed, and so does not read its input."""
        if sys.platform != "win32":
            self._process.send_signal(signal.SIGINT)

    def terminate(self) -> None:
        """Stops a daemon and waits for its checkpoint. Touches no pipe, so a signal's handler may call it."""
        self._process.terminate()
        self._process.wait(LEAVING_SECONDS)

    def kill(self) -> None:
        """Its workers end with it."""
        self._process.kill()
        self._process.wait()

    @property
    def is_behind(self) -> bool:
        """Whether more lines are waiting."""
        return not self._lines.empty()

    def messages(self) -> Iterator[Message]:
        """What it writes, until it has ended. Can be called again after an exception."""
        while self._process.poll() is None:
            if time.monotonic() > self._deadline:
                self.kill()
            with contextlib.suppress(queue.Empty):
                yield from self._take(*self._lines.get(timeout=POLL_SECONDS))
        for reader in self._readers:
            reader.join(LAST_LINES_SECONDS)
        while self.is_behind:
            yield from self._take(*self._lines.get())

    def failure(self, good_codes: Sequence[int] = (0,), remarks: bool = True) -> Exception | None:
        """Why it failed, once it has ended. `remarks`: what one that did not fail said on the side is logged."""
        code = self._process.returncode
        if code in good_codes:
            for remark in self._remarks if remarks else []:
                log.warning("Grapevine: %s", with_class_names(remark))
            return None
        if self._error is not None:
            message = self._error["message"]
            return error_of(self._error["code"], message, code, self.raised(message))
        how = f"was ended by signal {-code}" if code < 0 else f"exited with code {code}"
        return TrainingError("\n".join([f"Grapevine's daemon {how}.", *self._remarks, *self._last]))

    @property
    def exit_code(self) -> int | None:
        return self._process.returncode

    @property
    def error_code(self) -> str | None:
        return None if self._error is None else str(self._error["code"])

    def spaces(self) -> Any:
        """What tells them as a PettingZoo environment does; None for one that is not in Python, and for spaces whose class only the workers can import."""
        try:
            return pickle.loads((self.folder / "spaces.pickle").read_bytes())
        except (FileNotFoundError, ImportError):
            return None

    def raised(self, sentence: str | None = None) -> Raised | None:
        """The environment's exception that a sentence of the daemon mentions, or else any but one of `close`."""
        for path in sorted(self.folder.glob("failure-*")):
            note = json.loads(path.read_bytes())
            # Without frames it is a value that could not be read, not an exception of the environment.
            calls = [name for _, _, name in note["chain"][-1]["frames"]]
            if calls and ("close" not in calls if sentence is None else note["reason"] in sentence):
                linecache.checkcache()
                return Raised(note["reason"], "\nThat led to:\n\n".join(map(_traceback_text, note["chain"])).rstrip())
        return None

    def _read(self, pipe: IO[bytes]) -> None:
        with pipe:
            for line in pipe:
                self._lines.put((pipe, line))
        self._lines.put((pipe, b""))

    def _take(self, pipe: IO[bytes], line: bytes) -> Iterator[Message]:
        if not line:
            # The pipe has closed, so the process is about to end.
            with contextlib.suppress(subprocess.TimeoutExpired):
                self._process.wait(POLL_SECONDS)
            return
        text = line.decode(errors="replace").rstrip("\r\n")
        message = _parsed(text)
        if pipe is self._process.stdout and message is not None:
            if message.get("event") == "error":
                self._error = self._error or message
            yield message
        elif text.startswith("grapevine: "):
            self._remarks.append(text.removeprefix("grapevine: "))
        else:
            self._last = [*self._last, text][-LAST_LINES:]
            self._show(text)


class Answer(NamedTuple):
    #: The last line.
    said: Message
    #: The file `out` in the command's folder, if it wrote one.
    out: bytes


def answer(words: Callable[[Path], Sequence[str]], remarks: bool = True, data_dir: str | None = None) -> Answer:
    """Runs a command that ends by itself, and raises its error. `words` gets a folder for its files."""
    with tempfile.TemporaryDirectory(prefix="grapevine-", ignore_cleanup_errors=True) as folder, Command(words(Path(folder)), data_dir=data_dir) as command:
        try:
            said = list(command.messages())
        finally:
            command.kill()
        if failure := command.failure(remarks=remarks):
            raise failure
        out = Path(folder, "out")
        return Answer(said[-1], out.read_bytes() if out.exists() else b"")


def _traceback_text(link: Message) -> str:
    frames = "".join(traceback.format_list([traceback.FrameSummary(*frame) for frame in link["frames"]]))
    return f"Traceback of the environment (most recent call last):\n{frames}{link['text']}"


def _parsed(text: str) -> Message | None:
    try:
        value = json.loads(text)
    except ValueError:
        return None
    return value if isinstance(value, dict) else None

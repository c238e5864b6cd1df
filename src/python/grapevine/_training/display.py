"""What a person sees of training: a few lines, and a progress bar of tqdm, in a terminal or a notebook. Warnings go to the logger `grapevine`."""

from __future__ import annotations

import sys
import warnings
from typing import Any

from .._terminal import visible
from .command import Message, log
from .statistics import Statistics

# Seconds between two lines of the bar where it goes to a file: as the command line prints them.
PLAIN_SECONDS = 5.0

# Names from `info` that the bar has room for.
INFO_SHOWN = 2


class Display:
    """`steps`: the length of the bar; None: it has no end."""

    def __init__(self, verbose: bool, steps: int | None) -> None:
        self._verbose, self.steps = verbose, steps
        self._bar: Any = None
        self._first = self._shown = 0
        self._has_shown_return = False

    def begin(self, ready: Message) -> None:
        self._first = ready["steps"]
        resuming = f", continuing from step {self._first:,}" if self._first > 0 else ""
        self.line(f"Grapevine: training {ready['name']} with {ready['algorithm']}{resuming}")
        self.line(f"  data folder  {ready['dataDir']}")
        if ready["dashboard"] is not None:
            self.line(f"  dashboard    {ready['dashboard']}")
        if ready["tabLink"] is not None:
            self.line(f"  browsers     {ready['tabLink']}")
        if ready["joining"] is not None:
            self.line(f"  others add   {ready['joining']}")
        # Under pythonw there is no stream to draw on.
        if self._verbose and sys.stderr is not None:
            with warnings.catch_warnings():
                # In a notebook without ipywidgets the bar is text, which needs no warning.
                warnings.simplefilter("ignore")
                from tqdm.auto import tqdm
            is_live = "ipykernel" in sys.modules or sys.stderr.isatty()
            interval = 0 if is_live else PLAIN_SECONDS
            # Steps arrive in batches, so only the mean over the whole call (no smoothing) shows a steady speed as steady.
            self._bar = tqdm(total=self.steps, unit="step", unit_scale=True, dynamic_ncols=True, miniters=1, mininterval=interval, smoothing=0)

    def progress(self, now: Statistics, total_left: int | None = None) -> None:
        """`total_left`: the steps that all peers together have yet to make, where the bar counts those."""
        if self._bar is None:
            return
        shown = {
            {"lower": "return at least", "upper": "return at most"}.get(now.return_bound or "", "return"): _number(now.return_mean),
            "success": None if now.success_rate is None else f"{now.success_rate:.0%}",
            **{name: _number(now.info[name]) for name in list(now.info)[:INFO_SHOWN] if name not in ("return", "success")},
            "peers": now.peers or None,
        }
        self._bar.set_postfix_str(", ".join(f"{name} {value}" for name, value in shown.items() if value is not None), refresh=False)
        # The last rollout is finished, so there may be more steps than were asked for.
        made = min(now.steps - self._first, self.steps or now.steps)
        if total_left is not None and self.steps is not None:
            made = max(self._shown, self.steps - max(0, total_left))
        self._bar.update(made - self._shown)
        self._shown = made
        # The first return shows that training works, so it does not wait for the next line.
        if now.return_mean is not None and not self._has_shown_return:
            self._has_shown_return = True
            self._bar.refresh()

    def line(self, text: str) -> None:
        if self._verbose:
            self.printed(visible(text))

    def printed(self, text: str) -> None:
        """What the environment prints is shown in any case."""
        if self._bar is None:
            print(text, file=sys.stderr, flush=True)
        else:
            self._bar.write(text, file=sys.stderr)

    def warn(self, text: str) -> None:
        if self._bar is None:
            log.warning("Grapevine: %s", text)
            return
        with self._bar.external_write_mode(file=sys.stderr):
            log.warning("Grapevine: %s", text)

    def close(self) -> None:
        if self._bar is not None:
            self._bar.close()
            self._bar = None


def _number(value: float | None) -> str | None:
    """With at least three significant digits."""
    return None if value is None else f"{value:.1f}" if abs(value) >= 10 else f"{value:#.3g}"

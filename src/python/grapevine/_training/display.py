"""
What a person sees of training: a few lines, and a progress bar of tqdm, in a terminal or a notebook. Elsewhere the progress is printed as plain lines.
Warnings go to the logger `grapevine`.
"""

from __future__ import annotations

import sys
import warnings
from typing import Any

from .._terminal import visible
from .command import Message, log
from .statistics import Statistics

# Seconds between two progress lines in a file or a pipe: as the command line prints them.
PLAIN_SECONDS = 5.0

# Names from `info` that the bar has room for.
INFO_SHOWN = 2

# The forms of tqdm's bar with an end and without one. They lack tqdm's own speed, which counts the time after the last step.
BAR_FORMAT = "{l_bar}{bar}| {n_fmt}/{total_fmt} [{elapsed}<{remaining}{postfix}]"
ENDLESS_FORMAT = "{n_fmt} steps [{elapsed}{postfix}]"


class Display:
    """`steps`: the length of the bar; None: it has no end."""

    def __init__(self, verbose: bool, steps: int | None) -> None:
        self._verbose, self.steps = verbose, steps
        self._bar: Any = None
        self._first = self._made = 0
        self._speed = self._printed_at_seconds = 0.0
        self._is_plain = self._has_shown_return = False
        self._latest_line = self._printed_line = ""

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
        if not self._verbose or sys.stderr is None:
            return
        self._is_plain = "ipykernel" not in sys.modules and not sys.stderr.isatty()
        if not self._is_plain:
            with warnings.catch_warnings():
                # In a notebook without ipywidgets the bar is text, which needs no warning.
                warnings.simplefilter("ignore")
                from tqdm.auto import tqdm
            form = ENDLESS_FORMAT if self.steps is None else BAR_FORMAT
            self._bar = tqdm(total=self.steps, unit_scale=True, dynamic_ncols=True, miniters=1, mininterval=0, smoothing=0, bar_format=form)

    def progress(self, now: Statistics, total_left: int | None = None) -> None:
        """`total_left`: the steps that all peers together have yet to make, where the bar counts those."""
        if self._bar is None and not self._is_plain:
            return
        made = now.steps - self._first
        if total_left is not None and self.steps is not None:
            made = max(self._made, self.steps - max(0, total_left))
        # Steps arrive in batches, so only their mean over the whole call is steady. It counts up to the latest step, so the final evaluation is no slowdown.
        if made != self._made and now.seconds > 0:
            self._made, self._speed = made, made / now.seconds
        # The last rollout is finished, so there may be more steps than were asked for.
        shown = min(made, self.steps or made)
        figures = _figures(now, self._speed)
        if self._bar is not None:
            self._bar.set_postfix_str(", ".join(figures), refresh=False)
            self._bar.update(shown - self._bar.n)
            return
        steps = f"{shown:,} steps" if self.steps is None else f"{shown:,} of {self.steps:,} steps ({100 * shown // self.steps}%)"
        self._latest_line = ", ".join([steps, *figures])
        # The first return shows that training works, so it does not wait for the next line.
        is_first_return = now.return_mean is not None and not self._has_shown_return
        if is_first_return or now.seconds - self._printed_at_seconds >= PLAIN_SECONDS:
            self._has_shown_return |= is_first_return
            self._printed_at_seconds = now.seconds
            self._print_progress()

    def _print_progress(self) -> None:
        if self._latest_line != self._printed_line:
            self.line(self._latest_line)
            self._printed_line = self._latest_line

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
        self._print_progress()
        if self._bar is not None:
            self._bar.close()
            self._bar = None


def _metric(now: Statistics, name: str) -> str:
    return f"{_number(now.info[name])}" + (f" (sum {_number(now.info_sums[name])})" if name in now.info_sums else "")


def _figures(now: Statistics, steps_per_second: float) -> list[str]:
    shown = {
        {"lower": "return at least", "upper": "return at most"}.get(now.return_bound or "", "return"): _number(now.return_mean),
        "success": None if now.success_rate is None else f"{now.success_rate:.0%}",
        **{name: _metric(now, name) for name in list(now.info)[:INFO_SHOWN] if name not in ("return", "success")},
        "peers": now.peers or None,
    }
    speed = [f"{steps_per_second:,.{0 if steps_per_second >= 10 else 2}f} steps/s"] if steps_per_second > 0 else []
    return [*speed, *(f"{name} {value}" for name, value in shown.items() if value is not None)]


def _number(value: float | None) -> str | None:
    """With at least three significant digits."""
    return None if value is None else f"{value:.1f}" if abs(value) >= 10 else f"{value:#.3g}"

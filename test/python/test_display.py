"""The progress that `train` prints, in a terminal and elsewhere."""

import contextlib
import io
import unittest

from grapevine._training.display import Display
from grapevine._training.statistics import Statistics


class Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


def shown(stream: io.StringIO, steps: int | None, *, verbose: bool = True) -> str:
    """The progress of a call that makes 100 steps a second, has a return after 2 s, gets Ctrl-C after 8 s, and evaluates for 2 s."""
    with contextlib.redirect_stderr(stream):
        display = Display(verbose, steps)
        display.begin({"steps": 0, "name": "Coin", "algorithm": "ppo", "dataDir": "run", "dashboard": None, "tabLink": None, "joining": None})
        for seconds in range(1, 11):
            made = 100 * min(seconds, 8)
            display.progress(Statistics(made, made, 0, 0, seconds, None if seconds < 2 else 1.5, None, {}, 0, "run", None, None))
        display.close()
        display.close()
    return stream.getvalue().rpartition("data folder  run\n")[2]


class Progress(unittest.TestCase):
    def test_a_file_gets_plain_lines_at_the_first_return_every_five_seconds_and_at_the_end(self) -> None:
        lines = [f"{steps} of 1,000 steps ({steps // 10}%), 100 steps/s, return 1.50\n" for steps in (200, 700, 800)]
        self.assertEqual(shown(io.StringIO(), 1_000), "".join(lines))
        self.assertTrue(shown(io.StringIO(), None).endswith("\n800 steps, 100 steps/s, return 1.50\n"))
        self.assertEqual(shown(io.StringIO(), 1_000, verbose=False), "")

    def test_a_terminal_gets_a_bar_whose_speed_leaves_out_the_final_evaluation(self) -> None:
        self.assertRegex(shown(Terminal(), 1_000), r"\r 80%\|[^\r]*\| 800/1.00k \[[^\r]*, 100 steps/s, return 1.50\] *\n$")
        self.assertRegex(shown(Terminal(), None), r"\r800 steps \[[^\r]*, 100 steps/s, return 1.50\] *\n$")

"""The bridge's stand-ins for signals, with Windows' kernel imitated."""

import signal
import time
import unittest
from unittest import mock

from grapevine_bridge.life import interrupts, windows
from grapevine_bridge.life.instances import Instances, Leave

# Seconds after which a hang was not interrupted.
HANG_S = 60


def hang():
    end = time.monotonic() + HANG_S
    while time.monotonic() < end:
        time.sleep(0.01)


class LikeWindows(unittest.TestCase):
    def setUp(self):
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, interrupts.on_sigint))

    def test_a_close_that_hangs_keeps_no_other_from_closing(self):
        instances, closed = Instances(), []
        instances.make(lambda: mock.Mock(close=lambda: closed.append("quick")))
        instances.make(lambda: mock.Mock(close=lambda: (hang(), closed.append("late"))))
        with mock.patch.dict(vars(signal)), mock.patch("sys.stderr"):
            del signal.setitimer, signal.SIGALRM
            instances.close_all(0.5)
        self.assertEqual(closed, ["quick"])

    def test_an_alarm_that_was_cancelled_as_it_rang_does_nothing(self):
        handler = mock.Mock()
        with mock.patch("sys.platform", "win32"), mock.patch("threading.Timer") as timer:
            timer.side_effect = lambda *_: mock.Mock()
            interrupts.set_alarm(1, handler)
            _, interrupt, [ring] = timer.call_args.args
            interrupts.set_alarm(0, handler)
        interrupt(ring)
        handler.assert_not_called()

    def test_a_step_that_hangs_is_interrupted_when_the_requests_end(self):
        kernel = mock.Mock(**{"PeekNamedPipe.side_effect": [1, 1, 0]})
        with self.assertRaises(Leave):
            windows.interrupt_at_end(kernel, 4, Instances().leave)
            hang()

    def test_the_process_is_in_a_job_that_ends_with_it(self):
        kernel = mock.Mock(**{"CreateJobObjectW.return_value": 44})
        windows.end_descendants_at_exit(kernel)
        job, kind, limits, size = kernel.SetInformationJobObject.call_args.args
        # JOBOBJECT_EXTENDED_LIMIT_INFORMATION of 64-bit Windows, with LimitFlags at byte 16.
        self.assertEqual((job.value, kind, size), (44, 9, 144))
        self.assertEqual(bytes(limits._obj), bytes(16) + (0x2800).to_bytes(4, "little") + bytes(124))
        kernel.AssignProcessToJobObject.assert_called_once_with(job, windows.CURRENT_PROCESS)

"""The example of the page for users of Stable-Baselines3 runs as printed, and learns."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path


class ComingFromStableBaselines3(unittest.TestCase):
    def test_the_example_runs(self):
        page = (Path(__file__).parents[2] / "docs/stable-baselines3.md").read_text()
        script = page.split("```")[1].removeprefix("python")
        checks = "assert policy.summary.steps >= 40_000 and policy.summary.learned and mean > 50, (policy.summary, mean)"
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run([sys.executable, "-c", script + checks], cwd=folder, env={**os.environ, "HOME": folder}, check=True)

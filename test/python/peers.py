"""What the tests of training loops share: data folders, and peers that are closed with their test."""

import shutil
import tempfile
import time
import unittest
from pathlib import Path

import grapevine

#: Seconds after which two peers that have not mixed never will.
MIXING_SECONDS = 120


class WithPeers(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def options(self, name, **options):
        return {"flags": ["--no-http"], "data_dir": str(self.folder / name), **options}

    def swarm(self, parameters, name="a", **options):
        swarm = grapevine.Swarm(parameters, **self.options(name, **options))
        self.addCleanup(swarm.close)
        return swarm

    def released(self, name):
        """Copies the data folder `name` that release 6a90513 wrote."""
        return shutil.copytree(Path(__file__).parent / "released" / name, self.folder / name)

    def runs(self, name):
        """Ids of the runs that have checkpoints in a data folder."""
        return {path.stem.split("-")[1] for path in (self.folder / name).glob("checkpoints/*")}

    def until(self, is_done, step):
        end = time.monotonic() + MIXING_SECONDS
        while not is_done():
            self.assertLess(time.monotonic(), end)
            step()
            time.sleep(0.02)

    def mix(self, first, other):
        """Until `first` has taken one mix."""
        self.until(lambda: first.mixes > 0, lambda: (first.updated(), other.updated()))

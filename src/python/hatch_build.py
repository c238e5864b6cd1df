"""
Hatchling's build hook: adds the daemon, as `npm run build` bundles it, and Dawn to the wheel `grapevine-rl`.

It needs npm. Where the repository's packages are not installed, those that building takes go into a temporary copy.
"""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface  # type: ignore[import-not-found, unused-ignore]

ROOT = Path(__file__).resolve().parents[2]
# Of the repository's packages, those that only check, test and write types.
NOT_FOR_BUILDING = ("node", "@biomejs/", "@types/", "@typescript/", "dependency-cruiser", "fast-check", "knip", "typescript")
# Of the repository, what a build reads.
SOURCES = ("src", "scripts", "package-lock.json", "tsconfig.json", "README.md", "LICENSE")
# What runs of the optional package that holds Dawn. Every platform's build stays, because the wheel installs on any, and sends hosts theirs.
DAWN = tuple(f"node_modules/webgpu/{name}" for name in ("package.json", "index.js", "LICENSE.md", "dist"))


class DaemonHook(BuildHookInterface):  # type: ignore[misc, unused-ignore]
    """Builds the daemon in a temporary folder, which lasts until the wheel is written."""

    def initialize(self, _version: str, build_data: dict[str, Any]) -> None:
        if self.target_name != "wheel":
            raise SystemExit("grapevine-rl has no source archive; install its wheel, or the repository by its git URL.")
        self._folder = tempfile.TemporaryDirectory()
        root, daemon = bundled(Path(self._folder.name))
        for name in ("package.json", "lib"):
            build_data["force_include"][str(daemon / name)] = f"grapevine/daemon/{name}"
        for name in DAWN:
            if (root / name).exists():
                build_data["force_include"][str(root / name)] = f"grapevine/daemon/{name}"
        build_data["extra_metadata"][str(ROOT / "LICENSE")] = "LICENSE"

    def finalize(self, _version: str, _build_data: dict[str, Any], _artifact_path: str) -> None:
        self._folder.cleanup()


def bundled(folder: Path) -> tuple[Path, Path]:
    """The sources with their installed packages, and the daemon's package, built from them under `folder`."""
    npm = shutil.which("npm")
    if npm is None:
        raise SystemExit("Building grapevine-rl takes npm, and there is none in the PATH; install Node, or a wheel that was built elsewhere.")
    root = ROOT if (ROOT / "node_modules").exists() else copy_for_building(npm, folder / "source")
    subprocess.run([npm, "run", "--silent", "build", "--", str(folder / "daemon"), "--no-types"], cwd=root, check=True, stdout=sys.stderr)
    return root, folder / "daemon"


def copy_for_building(npm: str, copy: Path) -> Path:
    """The sources in `copy`, with the packages that building takes, in the versions of the lock file."""
    copy.mkdir()
    for name in SOURCES:
        (shutil.copytree if (ROOT / name).is_dir() else shutil.copy2)(ROOT / name, copy / name)
    package = json.loads((ROOT / "package.json").read_text("utf8"))
    # It would build a second time.
    del package["scripts"]["prepare"]
    needed = {name: version for name, version in package["devDependencies"].items() if not name.startswith(NOT_FOR_BUILDING)}
    (copy / "package.json").write_text(json.dumps({**package, "devDependencies": needed}), "utf8")
    subprocess.run([npm, "install", "--include=dev", "--no-audit", "--no-fund"], cwd=copy, check=True, stdout=sys.stderr)
    return copy

"""`from_dataset.py FOLDER_OR_ID OUT.npz` converts a local Minari dataset, or a folder of the imitation library, for `--demonstrations`.

The last line of stderr says why it could not.
"""

import importlib
import json
import sys
from pathlib import Path
from typing import Any


def load(source: str) -> Any:
    """Nothing is downloaded, and no environment is created."""
    root = Path(source) if Path(source).is_dir() else importlib.import_module("minari.storage").get_dataset_path(source)
    folder = next((one for one in (root / "data", root) if (one / "metadata.json").is_file()), None)
    if folder is None:
        raise ValueError(f"there is no Minari dataset in {root}; give an .npz file, or a dataset of `minari list local`")
    if not {"observation_space", "action_space"} <= json.loads((folder / "metadata.json").read_bytes()).keys():
        raise ValueError("the Minari dataset does not state its spaces, and Minari would run the code that it names to find them; save it again")
    return importlib.import_module("minari").MinariDataset(folder)


def main(source: str, out: str) -> None:
    is_of_imitation = (Path(source) / "state.json").is_file()
    try:
        if is_of_imitation:
            arrays = importlib.import_module("grapevine_bridge.trajectories").of_imitation_folder(Path(source))
            importlib.import_module("numpy").savez(out, **arrays)
        else:
            importlib.import_module("grapevine_bridge.demonstrations").of_minari(load(source)).save(out)
    except ImportError as error:
        packages = "gymnasium pyarrow" if is_of_imitation else '"minari[hdf5,arrow]" pillow'
        sys.exit(f"this dataset needs a package that {sys.executable} lacks ({error}); install it with: pip install {packages}")
    except (OSError, ValueError) as error:
        sys.exit(" ".join(str(error).split()))


if __name__ == "__main__":
    main(*sys.argv[1:])

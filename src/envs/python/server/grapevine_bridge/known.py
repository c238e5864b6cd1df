"""Packages that register their environments when they are imported.

Nothing else is imported for an id that another machine may have sent: an entry here must be a package whose import does no harm.
"""

import re

# The ids of a package, what it is imported as, and what it is installed as; None: other packages have such ids, too, and it is tried only where it is.
PACKAGES = [
    (r"ALE/.*|[A-Z][A-Za-z0-9]*(-ram)?(Deterministic|NoFrameskip)-v[04]|[A-Z][A-Za-z0-9]*-ram-v[04]", "ale_py", "ale-py"),
    (r"[A-Z][A-Za-z0-9]*-v[04]", "ale_py", None),
    (r"(MiniGrid|BabyAI)-.*", "minigrid", "minigrid"),
    (
        r"(exit|highway(-fast)?|intersection(-multi-agent)?|lane-keeping|merge(-generic)?|parking(-ActionRepeat|-parked)?"
        r"|racetrack(-large|-oval)?|random-road|roundabout(-generic)?|two-way|u-turn)-v\d+",
        "highway_env",
        "highway-env",
    ),
    (
        r"(Fetch(Slide|PickAndPlace|Reach|Push)|Hand(Reach|Manipulate)|AdroitHand|(Point|Ant)Maze_|FrankaKitchen).*",
        "gymnasium_robotics",
        "gymnasium-robotics",
    ),
    (r"MiniWorld-.*", "miniworld", "miniworld"),
    (r"Panda(Flip|PickAndPlace|Push|Reach|Slide|Stack).*", "panda_gym", "panda-gym"),
]


def packages_of(env_id):
    """(module, package) of the known packages that may register `env_id`."""
    return [(module, package) for pattern, module, package in PACKAGES if re.fullmatch(pattern, env_id)]

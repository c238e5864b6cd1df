"""Where a task comes from: an id that Gymnasium or PettingZoo knows, a module that registers one, or a file.

A request says {"id"}, {"module", "id"} or {"file"}. Only what the person at this machine typed has a module or a file; for a bare id nothing is
imported but Gymnasium, what it loads itself, and the known packages.
"""

import hashlib
import importlib
import importlib.metadata
import importlib.util
import inspect
import os
import re
import sys

from .agents import zoo
from .base_task import Task
from .life.chance import seed_globals
from .known import packages_of
from .refusal import Refusal, reason_of
from .signatures import signature
from .vectors.layers import has_base, is_vector_class


def import_gymnasium():
    try:
        import gymnasium
        import numpy  # noqa: F401
    except ModuleNotFoundError as error:
        raise Refusal("package", package=error.name or "gymnasium", install="gymnasium") from None
    if int(gymnasium.__version__.split(".")[0]) < 1:
        raise Refusal("version", version=gymnasium.__version__)
    return gymnasium


def load(request):
    """The task of a request. Raises Refusal."""
    gymnasium = import_gymnasium()
    # What a file draws at import defines the task, so it must be the same in every worker, evaluation and peer, and for every policy.
    seed_globals(0)
    # A file that parses the command line when it is imported finds none of ours.
    sys.argv = [request.get("file") or request.get("module") or request["id"]]
    if request.get("file"):
        before = set(gymnasium.registry)
        module = import_file(request["file"])
        task = from_file(gymnasium, request["file"], module, before)
        task.opponents = getattr(module, "opponents", None)
        return task
    if not request.get("module"):
        return by_id(gymnasium, request["id"], None)
    # As `python -m` would find it; not before Gymnasium has found its own modules.
    sys.path.insert(0, os.getcwd())
    before = set(gymnasium.registry)
    module = import_by_name(request["module"])
    if find(gymnasium, request["id"]) is None:
        register_own(module)
    if find(gymnasium, request["id"]) is None and zoo.find(request["id"]):
        return by_id(gymnasium, request["id"], module)
    new = sorted(set(gymnasium.registry) - before)
    if find(gymnasium, request["id"]) is None and request["id"] in old_gym_ids():
        raise Refusal("kind", kind="old gym")
    if new and find(gymnasium, request["id"]) is None:
        raise Refusal("unknown", ids=new, module=request["module"])
    return by_id(gymnasium, request["id"], module)


def by_id(gymnasium, env_id, module):
    """Gymnasium's entry, or else PettingZoo's. `module`: that the person named, if any."""
    if module is None and find(gymnasium, env_id) is None and not packages_of(env_id):
        zoo.import_packages(env_id)
    spec = zoo.find(env_id) if find(gymnasium, env_id) is None else None
    if spec is None:
        return registered(gymnasium, resolve(gymnasium, env_id, known=module is None), module)
    task = Task(lambda arguments, limit: spec.make(**arguments), module=module.__name__ if module else maker_of(spec))
    task.id = spec.id
    return task


def resolve(gymnasium, env_id, known):
    """The id as it is registered: without a version the newest one is meant."""
    found = find(gymnasium, env_id)
    needed = None
    for module, package in packages_of(env_id) if known and found is None else []:
        try:
            importlib.import_module(module)
        except ModuleNotFoundError as error:
            needed = needed or (package and {"package": package if error.name == module else error.name, "install": package})
        found = found or find(gymnasium, env_id)
    if found is not None:
        return found
    if needed:
        raise Refusal("package", **needed)
    raise Refusal("unknown", ids=sorted({*gymnasium.registry, *zoo.specs()}))


def find(gymnasium, env_id):
    if env_id in gymnasium.registry:
        return env_id
    versions = [int(match[1]) for one in gymnasium.registry if (match := re.fullmatch(re.escape(env_id) + r"-v(\d+)", one))]
    return f"{env_id}-v{max(versions)}" if versions else None


def registered(gymnasium, env_id, module):
    """`module`: that the person named, if any."""
    spec = gymnasium.registry[env_id]

    def make(arguments, limit):
        return gymnasium.make(env_id, max_episode_steps=limit or -1, disable_env_checker=True, **arguments)

    return Task(make, spec, module.__name__ if module else maker_of(spec))


def maker_of(spec):
    """The name of the module that makes what is registered."""
    maker = spec.entry_point if isinstance(spec.entry_point, str) else getattr(spec.entry_point, "__module__", "")
    return str(maker).split(":")[0]


def from_file(gymnasium, path, module, before):
    """What the file registers beside the ids `before`, its function `make` (or `parallel_env` or `env`, as PettingZoo calls them), or the one environment class that it defines."""
    register_own(module)
    name = os.path.basename(path)
    factory = getattr(module, "make", None)
    # PettingZoo's own function of that name, which a file may import, needs an id.
    if factory is None or factory is getattr(sys.modules.get("pettingzoo"), "make", None):
        factory = getattr(module, "parallel_env", None)
    new = sorted(set(gymnasium.registry) - before)
    if callable(factory) and getattr(module, "vector", None) is True:
        return vector_task(factory, getattr(factory, "vector_size", None))
    if callable(factory):
        return Task(lambda arguments, limit: limited(gymnasium, factory(**arguments), limit))
    if len(new) == 1:
        return registered(gymnasium, new[0], module)
    if len(new) > 1:
        raise Refusal("several", names=new, module=os.path.splitext(name)[0])
    classes = [value for value in vars(module).values() if inspect.isclass(value) and value.__module__ == module.__name__ and not zoo.is_in_turns(value)]
    classes = [one for one in classes if issubclass(one, gymnasium.Env) or {"possible_agents", "step"} <= set(dir(one)) or has_base(one, "ParallelEnv")]
    last = [one for one in classes if not any(one in other.__mro__[1:] for other in classes)]
    if not last and any(map(is_old_gym, vars(module).values())):
        raise Refusal("kind", kind="old gym")
    factory = None if last else zoo.factory_in(module)
    if factory is not None:
        return Task(lambda arguments, limit: limited(gymnasium, factory(**arguments), limit))
    vectors = [one for one in vars(module).values() if is_vector_class(one) and one.__module__ == module.__name__]
    if not last and len(vectors) == 1 and not has_base(vectors[0], "VectorWrapper", "VecEnvWrapper"):
        return vector_task(vectors[0], None)
    if len(last) != 1:
        raise Refusal("nothing" if not last else "classes", names=[one.__name__ for one in last])
    return Task(lambda arguments, limit: limited(gymnasium, last[0](**arguments), limit))


def vector_task(create, size):
    from .vectors.task import VectorTask

    return VectorTask(create, size)


def is_old_gym(value):
    """Whether it is somebody's subclass of gym.Env."""
    packages = [base.__module__.split(".")[0] for base in value.__mro__ if base is value or base.__name__ == "Env"] if inspect.isclass(value) else []
    return "gym" in packages[1:]


def old_gym_ids():
    """What was registered with the old package gym, with and without versions."""
    registry = getattr(sys.modules.get("gym.envs.registration"), "registry", {})
    ids = list(getattr(registry, "env_specs", registry))
    return ids + [re.sub(r"-v\d+$", "", one) for one in ids]


def limited(gymnasium, env, limit):
    """With a time limit; worlds of several agents keep their own (see worlds.py)."""
    return gymnasium.wrappers.TimeLimit(env, limit) if limit and isinstance(env, gymnasium.Env) else env


def register_own(module):
    """Some register their environments in a function of that name, for Gymnasium to call as a plugin; since 1.0 it calls none."""
    register = getattr(module, "register", None)
    if inspect.isfunction(register) and register.__module__ == module.__name__ and not signature(register).parameters:
        register()


def import_by_name(name):
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as error:
        if error.name and name.split(".")[0] == error.name.split(".")[0]:
            raise Refusal("module", module=name, folder=os.getcwd()) from None
        raise Refusal("import", module=name, missing=error.name) from None
    except (Exception, SystemExit) as error:
        raise Refusal("import", module=name, reason=reason_of(error)) from None


def import_file(path):
    folder, name = os.path.split(path)
    stem = os.path.splitext(name)[0]
    # As `python FILE` has it, so that the file finds its neighbours.
    sys.path.insert(0, folder)
    if stem in sys.modules or stem in getattr(sys, "stdlib_module_names", ()):
        stem = f"task_{stem}"
    spec = importlib.util.spec_from_file_location(stem, path)
    module = importlib.util.module_from_spec(spec)
    sys.modules[stem] = module
    try:
        spec.loader.exec_module(module)
    except Refusal:
        raise
    except ModuleNotFoundError as error:
        raise Refusal("import", module=name, missing=error.name) from None
    except (Exception, SystemExit) as error:
        raise Refusal("relative" if "no known parent package" in str(error) else "import", module=name, reason=reason_of(error)) from None
    return module


def release_of(name):
    """What tells one state of a module from another: name and version of its package, or a digest of its source where nobody installed it."""
    top = name.split(".")[0]
    module = sys.modules.get(top)
    path = getattr(module, "__file__", None) or ""
    if re.search(r"[/\\](site|dist)-packages[/\\]", path):
        try:
            return f"{top}-{importlib.metadata.version(top)}"
        except importlib.metadata.PackageNotFoundError:
            # Its package has another name, and finding it takes a look at all of them.
            for package in importlib.metadata.packages_distributions().get(top, []):
                return f"{package}-{importlib.metadata.version(package)}"
    files = [path]
    if os.path.basename(path) == "__init__.py":
        files = [os.path.join(folder, file) for folder, _, names in os.walk(os.path.dirname(path)) for file in names]
    digest = hashlib.sha256()
    for file in sorted(file for file in files if file.endswith(".py")):
        with open(file, "rb") as source:
            digest.update(source.read())
    return digest.hexdigest()[:16]

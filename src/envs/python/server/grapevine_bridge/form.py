"""What a task looks like from outside: its spaces, its masks, and what else the other side wants to know before it trains."""

import copy
import functools
import inspect
import os
import re
import sys

import numpy

from . import lives
from .actions import names_of
from .agents.cycles import Cycles
from .agents.games import GameWorld
from .agents.opponents import opponents_of
from .agents.padding import PaddedActions, PaddedObservations, described_roles
from .agents.roles import roles_of
from .agents.turns import TurnTrial
from .caller import note_spaces
from .clipped import DECLARED_BOUNDS, enforced_space
from .first_offsets import first_offsets, first_values
from .goals import check_goals
from .integers import INTEGER_FORMS, in_forms
from .mask_sources import MASK, PROBE_STEPS, may_give_masks, says_mask, uses_mask_key
from .observations import OFFSETS, require_numbers
from .order import PART_ORDER, PARTS_LEFT_OUT, spaces_in_order, without_parts
from .refusal import Refusal, Trouble, reason_of
from .sequences import MAX_ROWS, TooManyRows
from .stored_spaces import stored_spaces
from .tasks import release_of
from .worlds import world_of

# The argument that asks for what atari.py does; it is Grapevine's own.
ATARI = "atariPreprocessing"
# As in envs/javascript/adapting/turns.ts: the run was created without self-play.
ONE_AGENT = "asOneAgent"
# Resets that may fail before an environment counts as one that cannot begin.
BEGINNINGS_MAX = 3


def make_world(task, arguments, limit, in_turns=False):
    """Where pictures are wanted, they are, whether or not the environment has an argument for them."""
    arguments, make = dict(arguments), task.make
    arguments.pop(ONE_AGENT, None)
    max_rows = arguments.pop(MAX_ROWS, None)
    order = arguments.pop(PART_ORDER, ())
    left_out = arguments.pop(PARTS_LEFT_OUT, ())
    forms = arguments.pop(INTEGER_FORMS, {})
    keeps_declared = arguments.pop(DECLARED_BOUNDS, False)
    offsets = arguments.pop(OFFSETS, ())
    if arguments.pop(ATARI, False):
        from . import atari

        def make(given, steps):
            return atari.made(task.make, given, steps)

    episodic, fires = lives.take_switches(task.id, arguments)
    if episodic or fires:
        make = functools.partial(lives.made, make, episodic, fires)
    draws = arguments.get("render_mode") == "rgb_array"
    if draws and sys.platform == "linux" and "DISPLAY" not in os.environ:
        os.environ.setdefault("MUJOCO_GL", "egl")
    try:
        try:
            env = make(arguments, limit)
        except TypeError as error:
            if not (draws and "render_mode" in str(error)):
                raise
            env = make({name: value for name, value in arguments.items() if name != "render_mode"}, limit)
            env.unwrapped.render_mode = "rgb_array"
    except Refusal:
        raise
    except Exception as error:
        if type(error).__name__ == "DependencyNotInstalled":
            raise Refusal("dependency", message=str(error).strip().split("\n")[0]) from None
        # Gymnasium says it again in words of its own.
        is_repeated = traceback_end(error).tb_frame.f_globals.get("__name__") == "gymnasium.envs.registration"
        cause = (is_repeated and error.__cause__) or error
        raise misfit(cause, arguments) or Refusal("make", reason=reason_of(cause)) from None
    try:
        world = world_of(env, limit, in_turns)
    except AttributeError as error:
        raise Refusal("make", reason=reason_of(error)) from None
    world.lives, world.max_rows, world.offsets = episodic, max_rows, offsets
    if not keeps_declared:
        world.spaces = [(seen, enforced_space(env, done)) for seen, done in world.spaces]
    world.spaces = [spaces_in_order((without_parts(seen, left_out), in_forms(done, forms)), order) for seen, done in world.spaces]
    return world


def wrapper_limit(env):
    """The steps of a TimeLimit wrapper, or None. Around an environment without a spec, nothing else shows them."""
    import gymnasium

    while isinstance(env, gymnasium.Wrapper):
        if isinstance(env, gymnasium.wrappers.TimeLimit):
            return int(env._max_episode_steps)
        env = env.env
    return None


def misfit(error, arguments):
    """What the given arguments have too many or too few; None where they are not to blame, for a call inside of the task is wrong itself."""
    message = str(error)
    extra = re.search(r"unexpected keyword argument '(\w+)'", message)
    if isinstance(error, TypeError) and extra and extra[1] in arguments and passes_on(error, extra[1]):
        return Refusal("extra", name=extra[1])
    missing = re.search(r"missing \d+ required (?:positional|keyword-only) arguments?: (.+)", message)
    names = re.findall(r"'(\w+)'", missing[1]) if missing else []
    if isinstance(error, TypeError) and names and all(name not in arguments and passes_on(error, name) for name in names):
        return Refusal("missing", names=names)
    return None


def passes_on(error, name):
    """Whether the call that failed hands on what was given: ours and Gymnasium's do, and so does a function that takes arguments of any name."""
    frame = traceback_end(error).tb_frame
    if frame.f_globals.get("__name__", "").startswith((__package__, "gymnasium.envs.registration")):
        return True
    code = frame.f_code
    own = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
    return bool(code.co_flags & inspect.CO_VARKEYWORDS) and name not in own


def traceback_end(error):
    last = error.__traceback__
    while last.tb_next:
        last = last.tb_next
    return last


class Form:
    """How rows of a world are written and read. `mask`: where its masks are ("info", "observation", "method", "padding" or None), as `found_mask` told."""

    def __init__(self, world, mask):
        # By seat, and each once.
        self.role_of = roles_of(world.names, world.spaces, mask, getattr(world, "max_rows", None))
        self.roles = roles = list(dict.fromkeys(self.role_of))
        self.is_padded = len(roles) > 1
        for role in roles:
            role.observations.subtract(getattr(world, "offsets", ()))
        self.observations = PaddedObservations(roles) if self.is_padded else roles[0].observations
        self.actions = PaddedActions(roles) if self.is_padded else roles[0].actions
        self.choices = sum(self.actions.choices)
        self.mask = mask
        self.agents = world.agents
        self.players = world.players
        self.lives = world.lives

    def described(self):
        return {
            "observation": self.observations.described(),
            "action": self.actions.described(),
            "mask": self.mask,
            "agents": self.agents,
            **({"lives": True} if self.lives else {}),
            **({"players": 2} if self.players == 2 else {}),
            **({"roles": described_roles(self.roles, self.observations, self.actions)} if self.is_padded else {}),
        }

    def writers(self, array):
        """By seat: a function of a row of `array` and an observation."""
        if not self.is_padded:
            return [self.observations.writer(array)] * len(self.role_of)
        writers = {role: self.observations.writer(array, role) for role in self.roles}
        return [writers[role] for role in self.role_of]

    def read(self, payload, worlds):
        """The actions of the rows of `worlds`."""
        if not self.is_padded:
            return self.actions.read(payload, self.agents * len(worlds))
        return self.actions.read(payload, [self.role_of[seat] for world in worlds for seat in world.seats])

    def allowed(self, world, seat, observation, info, over):
        """A flag for each choice of a row."""
        role = self.role_of[seat]
        flags = role.allowed(world, seat, observation, info, over)
        return self.actions.flags(role, flags) if self.is_padded else flags


def found_mask(world, form, single=None):
    """Where the masks of a world are. It begins an episode, which shows whether it can. With `single`, it takes no step."""
    choices = form.choices
    row = numpy.zeros((1, form.observations.width), numpy.float32)
    writers = form.writers(row)
    for attempt in range(BEGINNINGS_MAX):
        try:
            observations, infos = world.reset(attempt, None)
            first = next((at for at, seen in enumerate(observations) if seen is not None), 0)
            writers[world.seats[first]](0, observations[first])
            require_numbers(row[0], form.observations)
            world.first_observation = observations[first]
            break
        except TooManyRows:
            raise
        except Exception as error:
            if attempt == BEGINNINGS_MAX - 1:
                seed = "" if isinstance(error, Trouble) else f" with the seed {attempt}"
                raise Refusal("begin", reason=reason_of(error) + seed) from None
    if choices == 0:
        return None
    if all(role.has_flat_mask for role in form.roles):
        return "observation"
    given = [(seat, info[MASK]) for seat, info in zip(world.seats, infos) if says_mask([info]) and info[MASK] is not None]
    try:
        for seat, mask in given:
            if not form.role_of[seat].has_flat_mask:
                form.role_of[seat].layout.allowed(mask)
    except Trouble as trouble:
        raise Refusal("begin", reason=str(trouble)) from None
    if given:
        return "info"
    if world.masker():
        return "method"
    if any(role.has_mask for role in form.roles):
        return "observation"
    if says_mask(infos):
        return "info"
    if may_give_masks(world.env) and (masks_come_later(world, form) if single is None else single.get("masked", uses_mask_key(world.env))):
        return "info"
    return "padding" if form.is_padded and form.actions.needs_masks else None


def masks_come_later(world, form):
    """Whether the info of a step has a mask, in an episode that has just begun."""
    spaces = {role: copy.deepcopy(role.actions.space) for role in form.roles}
    for space in spaces.values():
        space.seed(0)
    try:
        for _ in range(PROBE_STEPS):
            _, infos, over = world.play([spaces[form.role_of[seat]].sample() for seat in world.seats])
            if over or says_mask(infos):
                return says_mask(infos)
    except Exception:
        # A step that fails is reported where it is learned from.
        pass
    return False


def as_played(world, single):
    """The world, or the game that it turns out to be; and whether its agents are left to act at once although they take turns."""
    if not isinstance(world.env, Cycles) or (single is not None and single.get("players") != 2):
        return world, False
    game = GameWorld(world.env.aec_env, None)
    game.max_rows, game.spaces, game.offsets = world.max_rows, world.spaces, world.offsets
    if single is not None:
        return game, False
    try:
        trial = TurnTrial(game, Form(game, found_mask(game, Form(game, None))))
    except Refusal:
        return world, False
    trial.run()
    return (game, False) if trial.is_game else (world, trial.breaks_cycles)


def describe(task, arguments, stopwatch, single=None):
    """Everything, of an environment made for it, its form, and its world."""
    world = make_world(task, arguments, None)
    world, hides_turns = (world, False) if arguments.get(ONE_AGENT) else as_played(world, single)
    note_spaces(world.names, world.spaces)
    stopwatch.attach(world)
    form = Form(world, None)
    mask = found_mask(world, form, single)
    form = Form(world, mask) if mask else form
    offsets = [] if single is None else first_offsets(form, world.first_observation)
    glimpse = None if single is None else first_values(form, world.first_observation)
    limit = task.limit or getattr(getattr(world.env, "spec", None), "max_episode_steps", None)
    modes = (getattr(world.env, "metadata", None) or {}).get("render_modes") or []
    opponents = list(opponents_of(task, world))
    return {
        **form.described(),
        "threshold": task.threshold,
        "wrapperLimit": wrapper_limit(world.env),
        "maxEpisodeSteps": None if limit is None else int(limit),
        "id": task.id,
        "release": release_of(task.module) if task.module else None,
        "spaces": stored_spaces(world, form),
        "actionNames": None if form.is_padded else names_of(world.env, form.actions),
        **({"firstOffsets": offsets} if offsets else {}),
        **({"firstObservation": glimpse} if glimpse else {}),
        **({"opponents": opponents} if opponents else {}),
        **({"hidesTurns": True} if hides_turns else {}),
        **check_goals(world, form, single is None),
        "draws": "rgb_array" in modes,
    }, form, world

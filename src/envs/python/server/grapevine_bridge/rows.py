"""Worlds side by side, and the frame that tells of them: written in place, sent whole.

A world that raises an exception or returns numbers that nobody can learn from is reported in a notice, and is not called again before its
next reset. The supervisor (envs/host/supervisor.ts) decides what that costs, and when the world is made again.
"""

import math
import sys

import numpy

from .life.chance import seed_before_reset, seed_globals
from .agents.games import GameWorld
from .agents.opponents import move
from .attributes import Attributes
from .form import Form, make_world
from .goals import answer_goals, encoded_info, reads_info
from .infos import added, mean_of, numbers_of, with_sums
from .life.instances import instances
from .life.variants import KeptVariant
from .lives import LIFE_LOST
from .mask_sources import MASK, says_mask
from .observations import require_numbers, surely_numbers
from .plain_steps import STEP_VALUES, PlainSteps
from .refusal import Refusal, Trouble, reason_of
from .resting import Resting
from .rewards import NUMBER_MAX, reward_of
from .ruled import Ruled
from .sequences import TooManyRows
from .task_rewards import meter_of
from .worlds import SharedWorld, SoloWorld

# In the place of a reset's flag: the world is closed and made again first.
REMAKE = 2
LATE_MASKS = f'Warning: info["{MASK}"] is ignored, because reset gave none; give one from reset on (None allows everything).'


def padded(length):
    return (length + 7) // 8 * 8


class Rows:
    """`header`: bytes of the frame before its payload. `notices`: what happened since somebody read them."""

    # What a fault is of (envs/host/protocol.ts).
    failing = "instance"

    def __init__(self, task, request, header):
        self.task, self.arguments, self.limit = task, request["arguments"], request["maxEpisodeSteps"]
        self.autoreset = request["autoreset"]
        self.indexed = request["indexed"]
        self.keeps_variant = request.get("keepsVariant", False)
        self.rule, self.rests = request.get("rule"), request.get("rests")
        self.in_turns = request.get("players") == 2
        self.attributes = Attributes(request.get("attributes"))
        # Of each world whose wrappers scale rewards: what measures the task's own.
        self.meters = {}
        self.worlds = [self.made(at) for at in range(request["count"])]
        self.form = form = Form(self.worlds[0], request["mask"])
        self.agents = form.agents
        # Whether the episode of a row may end before that of its world.
        self.is_team = self.agents > 1 or form.lives
        self.is_game = form.players == 2
        self.count = count = self.agents * len(self.worlds)
        self.notices = []
        # Of each row: the info of its last step.
        self.infos = [None] * count
        # Of each row: the sums of the numbers in the infos of its episode.
        self.sums = [None] * count
        # Whether the episode of any row ended in this step.
        self.ended = False
        # Of each row: its last step's info for compute_reward. None where that takes no notice of infos.
        self.goal_infos = [""] * count if reads_info(self.worlds[0]) else None
        self.told_of_masks = False
        self.steps = 0
        # The rows that have failed since the last step began.
        self.failed = set()

        width, masks = form.observations.width, form.choices if form.mask else 0
        dtype = numpy.dtype("u1" if form.observations.is_byte else "<f4")
        self.row_bytes = width * dtype.itemsize
        flags_at, present_at = 8 * count, 10 * count
        movers_at = present_at + (2 * count if self.is_team else 0)
        masks_at = movers_at + (2 * count if self.is_game else 0)
        observations_at = padded(masks_at + 2 * count * masks)
        self.fixed_bytes = observations_at + count * self.row_bytes
        self.frame = bytearray(header + self.fixed_bytes + count * self.row_bytes)

        def view(kind, length, at):
            return numpy.frombuffer(self.frame, kind, length, header + at)

        self.rewards = view("<f8", count, 0)
        self.flags = view("u1", 2 * count, flags_at)
        self.terminated, self.truncated = self.flags[:count], self.flags[count:]
        # The other side hears of them only where a world has several agents, or lives.
        of_agents = view("u1", 2 * count, present_at) if self.is_team else numpy.zeros(2 * count, "u1")
        self.present, self.over = of_agents[:count], of_agents[count:]
        both_movers = view("u1", 2 * count, movers_at) if self.is_game else numpy.zeros(2 * count, "u1")
        self.movers, self.final_movers = both_movers[:count], both_movers[count:]
        both_masks = view("u1", 2 * count * masks, masks_at).reshape((2 * count, masks))
        self.masks, self.final_masks = both_masks[:count], both_masks[count:]
        flat = view(dtype, 2 * count * width, observations_at)
        self.seen = flat[: count * width]
        both = flat.reshape((2 * count, width))
        self.observations, self.finals = both[:count], both[count:]
        self.writers = form.writers(self.observations)
        self.checks = dtype.kind == "f"
        is_plain = type(self.worlds[0]) is SoloWorld and not (form.mask or form.lives or self.goal_infos)
        self.plain = PlainSteps(self) if is_plain else None

    def made(self, at):
        instances.turn(at)
        world = make_world(self.task, {**self.arguments, **self.indexed[at]}, self.limit, self.in_turns)
        if type(world) is SoloWorld and (meter := meter_of(world.env)):
            self.meters[at] = meter
        if self.keeps_variant:
            world.env = KeptVariant(world.env)
        if self.rule:
            world.env = Ruled(world.env, *self.rule)
        if self.rests:
            world.env = Resting(world.env)
        return world

    # Requests

    def reset(self, flags, seeds, options):
        """Begins episodes in the flagged worlds; a seed of None lets the stream go on. Returns how many final observations there are."""
        self.rewards[:] = 0
        self.flags[:] = 0
        for at, seed in enumerate(seeds):
            if flags[at]:
                # A time limit on the other side may have ended its episode.
                if self.autoreset:
                    self.report(at)
                self.begin(at, seed, options, flags[at] == REMAKE)
        return 0

    def step(self, payload, ignored=None):
        if self.ended:
            self.flags[:] = 0
        self.steps += 1
        self.failed.clear()
        overdue = self.attributes.overdue(self.steps, self.worlds)
        self.ended = False
        if self.is_team:
            self.over[:] = 0
        if self.plain is None or overdue:
            self.advance_all(self.form.read(payload, self.worlds), overdue, ignored)
        else:
            self.plain.advance(payload, ignored)
        if self.checks and not surely_numbers(self.seen):
            for at in range(len(self.worlds)):
                try:
                    self.require_numbers(at)
                except Trouble as trouble:
                    self.lose(at, trouble)
        if self.meters:
            measured = {at: meter() for at, meter in self.meters.items()}
            self.report_task_rewards(0, [measured.get(at) and measured[at][0] for at in range(self.count)])
        if self.goal_infos is not None:
            self.notices.append({"row": 0, "goalInfos": self.goal_infos})
            self.goal_infos = [""] * self.count
        if not self.autoreset:
            # Any step may be the last: the time limit is the other side's.
            self.report(0)
        return self.pack_finals() if self.autoreset and self.ended else 0

    def advance_all(self, actions, overdue, ignored):
        for at in range(len(self.worlds)):
            if ignored and ignored[at]:
                self.rewards[at] = 0
                continue
            instances.turn(at)
            try:
                if at in overdue:
                    self.attributes.give(at, self.worlds[at].env)
                self.advance(at, actions)
            except Refusal:
                raise
            except Exception as error:
                self.lose(at, error)

    def render(self, row):
        """Width, height and RGB bytes; 0, 0 and the reason where there is no picture."""
        try:
            picture = self.picture(row)
        except Exception as error:
            return 0, 0, reason_of(error).encode()
        picture = numpy.asarray(picture[-1] if isinstance(picture, list) and picture else picture)
        if picture.ndim != 3 or picture.shape[2] not in (3, 4) or picture.size == 0:
            return 0, 0, f"rendered an array of shape {list(picture.shape)}, which is not an RGB image".encode()
        return picture.shape[1], picture.shape[0], picture[:, :, :3].astype(numpy.uint8).tobytes()

    def picture(self, row):
        return self.worlds[row // self.agents].env.render()

    def goal_rewards(self, payload):
        # An instance that computes rewards never steps, so no reset would bring it new attributes.
        self.attributes.give(0, self.worlds[0].env)
        return answer_goals(self.worlds[0], self.form, payload, self.attributes.have_changed())

    def move(self, request):
        return move(self.task, self.worlds[0], self.form, request)

    # One world

    def advance(self, at, actions):
        world = self.worlds[at]
        if isinstance(world, SharedWorld):
            self.advance_agents(at, world, actions)
            return
        if isinstance(world, GameWorld):
            self.advance_game(at, world, actions[at])
            return
        self.take(at, world.env.step(actions[at]))

    def take(self, at, answer):
        """Writes what the step of a Gymnasium environment returned."""
        world = self.worlds[at]
        if len(answer) != STEP_VALUES:
            raise Trouble(f"returned {len(answer)} values from step instead of observation, reward, terminated, truncated, info")
        observation, reward, terminated, truncated, info = answer
        self.writers[0](at, observation)
        self.rewards[at] = reward_of(reward)
        self.infos[at], self.sums[at] = info, added(self.sums[at], info)
        if self.goal_infos is not None:
            self.goal_infos[at] = encoded_info(info)
        if self.form.mask or (self.form.choices and info and not self.told_of_masks):
            self.write_mask(at, world, 0, observation, info, terminated or truncated)
        life_lost = self.form.lives and info.pop(LIFE_LOST, False)
        if terminated or truncated or life_lost:
            self.require_numbers(at)
            self.end(at, bool(terminated or life_lost), bool(truncated))
        if terminated or truncated:
            self.finish(at)

    def advance_agents(self, at, world, actions):
        first = at * self.agents
        observations, rewards, terminated, truncated, infos = world.step(actions[first : first + self.agents])
        self.rewards[first : first + self.agents] = [reward_of(reward) for reward in rewards]
        self.see(at, observations, infos)
        self.require_numbers(at)
        for agent in range(self.agents):
            if self.present[first + agent]:
                # One that leaves keeps a copy, because the environment may go on writing into its info.
                self.infos[first + agent] = infos[agent] if world.present[agent] else numbers_of(infos[agent])
                self.sums[first + agent] = added(self.sums[first + agent], infos[agent])
            if terminated[agent] or truncated[agent]:
                self.end(first + agent, terminated[agent], truncated[agent])
        self.admit(at)
        if not any(world.present):
            self.finish(at)

    def advance_game(self, at, world, action):
        observation, reward, terminated, truncated, info = world.step(action)
        (seat,) = world.seats
        self.writers[seat](at, observation)
        self.write_mask(at, world, seat, observation, info, terminated or truncated)
        self.require_numbers(at)
        self.rewards[at], self.movers[at], self.infos[at] = reward, seat, info
        self.sums[at] = added(self.sums[at], info)
        if terminated or truncated:
            self.final_movers[at] = seat
            self.end(at, terminated, truncated)
            self.finish(at)

    def end(self, row, terminated, truncated):
        """Ends the episode of one agent, in the observation that was written last."""
        self.ended = True
        self.terminated[row] = terminated
        self.truncated[row] = truncated
        if self.autoreset:
            self.finals[row] = self.observations[row]
            self.final_masks[row] = self.masks[row]

    def finish(self, at):
        """The episode of a world is over for all its agents."""
        rows = slice(at * self.agents, (at + 1) * self.agents)
        self.over[rows] = 1
        if self.autoreset:
            self.report(at)
            self.begin(at, None, None)

    def report(self, at):
        """Tells the numbers in the last info of a world, and their sums; with several agents, their means."""
        first = at * self.agents
        # Without autoreset, the other side gets every step's numbers, and adds them up itself.
        each = [with_sums(self.infos[row], self.sums[row] if self.autoreset else None) for row in range(first, first + self.agents)]
        info = each[0] if self.agents == 1 else mean_of(each)
        if info:
            self.notices.append({"row": first, "info": info})

    def report_task_rewards(self, first, rewards):
        """Tells the task's own rewards of the rows from `first` on. None stands for the reward in the frame."""
        told = [None if own is None or row in self.failed else float(numpy.asarray(own).item()) for row, own in enumerate(rewards, first)]
        # Clipping hides an infinite reward from the learner, and JSON cannot carry one.
        told = [None if own is None or math.isnan(own) else max(-NUMBER_MAX, min(NUMBER_MAX, own)) for own in told]
        self.notices.append({"row": first, "taskRewards": told})

    def begin(self, at, seed, options, remake=False):
        self.forget_infos(at)
        if remake and not self.replace(at):
            return
        self.take_turn(at, seed)
        try:
            self.reset_world(at, seed, options)
        except TooManyRows:
            raise
        except Exception as error:
            self.fail(at, "reset", error)

    def take_turn(self, at, seed):
        instances.turn(at)
        if seed is not None:
            seed_globals(seed)
            seed_before_reset(self.worlds[at].env, seed)

    def reset_world(self, at, seed, options):
        self.attributes.give(at, self.worlds[at].env)
        self.see(at, *self.worlds[at].reset(seed, options))
        self.require_numbers(at)
        self.admit(at)

    def fail(self, at, call, error, of=None):
        """Reports a fault. What the world has written is cleared, so that it is not found again."""
        fault = {"of": of or self.failing, "call": call, "reason": reason_of(error), "isRaised": not isinstance(error, Trouble)}
        self.notices.append({"row": at * self.agents, **fault})
        if of is None:
            self.observations[at * self.agents : (at + 1) * self.agents] = 0

    def lose(self, at, error):
        """Reports a world that failed in its step."""
        rows = slice(at * self.agents, (at + 1) * self.agents)
        self.rewards[rows] = self.terminated[rows] = self.truncated[rows] = 0
        self.failed.add(at)
        self.forget_infos(at)
        self.fail(at, "step", error)

    def replace(self, at):
        """Makes a world anew, and returns whether that worked."""
        try:
            instances.close(self.worlds[at].env)
        except Exception:
            # It is broken and replaced; why is told already.
            pass
        try:
            self.worlds[at] = self.made(at)
            return True
        except Refusal as refusal:
            if refusal.json["code"] != "make":
                raise
            self.fail(at, "make", Trouble(refusal.json["reason"]))
            return False

    # What is written

    def forget_infos(self, at):
        self.infos[at * self.agents : (at + 1) * self.agents] = [None] * self.agents
        self.sums[at * self.agents : (at + 1) * self.agents] = [None] * self.agents

    def see(self, at, observations, infos):
        """An agent without an observation keeps its last one."""
        world = self.worlds[at]
        for agent, (seat, observation, info) in enumerate(zip(world.seats, observations, infos)):
            if observation is not None or isinstance(world, SoloWorld):
                self.writers[seat](at * self.agents + agent, observation)
                self.write_mask(at * self.agents + agent, world, seat, observation, info, not world.present[agent])
        if self.is_game:
            self.movers[at] = world.seats[0]

    def admit(self, at):
        """Notes who is present. The rows of the others are cleared, but for a final observation that has no other place."""
        for row, present in enumerate(self.worlds[at].present, at * self.agents):
            self.present[row] = present
            if not present and (self.autoreset or not (self.terminated[row] or self.truncated[row])):
                self.observations[row] = 0
                self.masks[row] = 1

    def write_mask(self, row, world, seat, observation, info, over):
        """`over`: the agent will not act in this observation."""
        source = self.form.mask
        if source in (None, "padding") and not self.told_of_masks and self.form.choices > 0 and says_mask([info]):
            self.told_of_masks = True
            print(LATE_MASKS, file=sys.stderr)
        if source is not None:
            self.masks[row] = self.form.allowed(world, seat, observation, info, over)

    def require_numbers(self, at):
        if self.checks:
            for row in range(at * self.agents, (at + 1) * self.agents):
                require_numbers(self.observations[row], self.form.observations)

    def pack_finals(self):
        """Moves the final observations together, in the order of the rows."""
        rows = numpy.flatnonzero(self.terminated | self.truncated).tolist()
        for place, row in enumerate(rows):
            if place != row:
                self.finals[place] = self.finals[row]
        return len(rows)

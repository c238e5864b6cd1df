"""Steps environments in Python for Grapevine.

`bridge.py --template FOLDER PARENT MARK ENV` forks processes that go on as `bridge.py` (grapevine_bridge/life/template.py).
`bridge.py` answers frames on its standard input with frames on its standard output until the input ends; what the environments print
goes to standard error. A frame is a header of four little-endian 32-bit words (MAGIC, kind, sequence, length of the payload) and the payload:

    OPEN   JSON: task, arguments, count (of worlds), indexed (each world's own arguments), seeds (of each
           world's constructor), separateRandom, keepsVariant, rule, rests, attributes (the file of set_attr), answerFile,
           use (what the instances are for: grapevine_bridge/records),
           maxEpisodeSteps (null: none), autoreset, mask                                                    -> READY, JSON: the spaces
    OPEN   JSON: describes, task, arguments, use, single; only as the first request                         -> READY, JSON: what the task is like
    OPEN   JSON: "times", after that                                    -> READY, JSON: what the described instance's steps and resets cost
    OPEN   JSON: "load", which imports Gymnasium and no code of the user's                                  -> READY
    OPEN   JSON: null, which closes the instances                       -> READY, JSON: whether a further OPEN of the same task may follow
    RESET  flags u8[w] (2: made again first) padded to 8, seeds u64[w] (all ones: the stream goes on), JSON -> ROWS
    STEP   actions i32[n] or f32[n, a], then flags u8[n] of the rows that are not stepped                   -> ROWS
    DIRECT as STEP, but the rows and notices go to the answer file (grapevine_bridge/answer_file.py)
    RENDER row u32                                                                                          -> PICTURE
    MOVE   JSON: name (of an opponent), observation, mask, seed                                             -> MOVED, JSON: action or reason
    GOALS  k u32, achieved and desired goals f32[k, 2, g], a line with the info of each                      -> REWARDS
    REWARDS flags u8 (goals.py), then rewards f32[k] and perhaps terminated u8[k], or why there are none
    ROWS   rewards f64[n], terminated u8[n], truncated u8[n], with several agents
           present u8[n] and over for all u8[n], in a game who moves u8[n] and whose view the final observation is u8[n],
           action masks u8[n, m] and final ones u8[n, m] where there are masks, padded to 8, observations [n, d], final observations [k, d] of the k rows whose episode ended, in the
           order of the rows (none without autoreset); u8 or f32 as the description says
    PICTURE width u32, height u32, RGB bytes; both 0 and, in the place of the bytes, why there is none
    NOTICE JSON: a fault (envs/host/protocol.ts), or the numbers in the last info of its episode (without autoreset: of its step), or a step's infos for compute_reward,
           or its rewards beneath wrappers that scale them; any number of them come before an answer
    ALIVE  one byte: another call of an instance begins, and has the whole deadline; any number of them come before an answer, and while closing
    FAILED JSON: why a request could not be answered; the child ends after it

A world has one row for each of its agents, and a game one for both players. However the process ends (the end of its input, SIGTERM, a refusal, an exception), it closes its
instances first, each within the seconds in GRAPEVINE_CLOSE_SECONDS.
"""

import json
import os
import signal
import struct
import sys
import traceback

# The folder of this script is no place to import from, and its package is compiled anew each time rather than written beside the sources.
HERE = os.path.dirname(os.path.realpath(__file__))
sys.dont_write_bytecode, WRITES = True, sys.dont_write_bytecode
if not sys.path or os.path.realpath(sys.path[0]) != HERE:
    sys.path.insert(0, HERE)
import grapevine_bridge.tasks as tasks  # noqa: E402
from grapevine_bridge.answer_file import open_answer_file  # noqa: E402
from grapevine_bridge.kinds import with_kinds  # noqa: E402
from grapevine_bridge.life.chance import seed_globals  # noqa: E402
from grapevine_bridge.life.instances import Leave, instances  # noqa: E402
from grapevine_bridge.life.interrupts import on_sigint  # noqa: E402
from grapevine_bridge.life.script import inherited_names  # noqa: E402
from grapevine_bridge.life.separate import SeparateGlobals  # noqa: E402
from grapevine_bridge.life.windows import watch_over  # noqa: E402
from grapevine_bridge.files import FileWatch, installed_modules  # noqa: E402
from grapevine_bridge.records.guard import guard_files, guards, inherit_guard  # noqa: E402
from grapevine_bridge.refusal import Refusal  # noqa: E402
from grapevine_bridge.unsaved import unsaved_statistics  # noqa: E402

del sys.path[0]
OWN_MODULES = set(sys.modules)

MAGIC = 0x31425647
HEADER = struct.Struct("<IIII")
OPEN, RESET, STEP, RENDER, MOVE, DIRECT = 1, 2, 3, 4, 5, 6
READY, ROWS, FAILED, NOTICE, PICTURE, ALIVE, MOVED = 16, 17, 18, 19, 20, 21, 22
GOALS, REWARDS = 8, 25
STREAM_GOES_ON = 2**64 - 1


class Pipes:
    """The frames' own copies of standard input and output; the originals become /dev/null and standard error."""

    def __init__(self):
        self.reader = os.fdopen(os.dup(0), "rb", buffering=1 << 16)
        self.out = os.dup(1)
        # Of the request that was read last.
        self.sequence = 0
        nothing = os.open(os.devnull, os.O_RDONLY)
        os.dup2(nothing, 0)
        os.close(nothing)
        os.dup2(2, 1)
        # What a task prints is seen when it prints it, and read as UTF-8 whatever the system's code page is.
        for stream in (sys.stdout, sys.stderr):
            stream.reconfigure(line_buffering=True, encoding="utf-8", errors="backslashreplace", newline="\n")
        if os.name == "nt":
            import msvcrt

            msvcrt.setmode(self.reader.fileno(), os.O_BINARY)
            msvcrt.setmode(self.out, os.O_BINARY)

    def read(self):
        """(kind, sequence, payload), or None at the end."""
        header = self.reader.read(HEADER.size)
        if len(header) < HEADER.size:
            return None
        magic, kind, sequence, length = HEADER.unpack(header)
        if magic != MAGIC:
            raise Refusal("protocol")
        self.sequence = sequence
        payload = self.reader.read(length)
        return None if len(payload) < length else (kind, sequence, payload)

    def write(self, data):
        view = memoryview(data)
        while len(view) > 0:
            view = view[os.write(self.out, view) :]

    def write_alive(self):
        try:
            self.write(HEADER.pack(MAGIC, ALIVE, self.sequence, 1) + b"\0")
        except OSError:
            # The other side is gone, and the instances are still to be closed.
            pass

    def write_json(self, kind, sequence, value):
        text = json.dumps(value).encode()
        self.write(HEADER.pack(MAGIC, kind, sequence, len(text)) + text)


def load_bridge():
    """What can be imported only where Gymnasium is."""
    tasks.import_gymnasium()
    from grapevine_bridge import form, rows, timing
    from grapevine_bridge.life import rehearsal

    return form, rows, timing, rehearsal


def open_task(request):
    task = tasks.load(request["task"])
    modules = load_bridge()
    if task.is_vector:
        from grapevine_bridge.vectors import description, rows

        modules = description, rows, description, modules[-1]
    sys.dont_write_bytecode = WRITES
    return task, *modules


def reset(rows, payload):
    worlds = len(rows.worlds)
    start = (worlds + 7) // 8 * 8
    seeds = struct.unpack_from(f"<{worlds}Q", payload, start)
    text = payload[start + 8 * worlds :]
    return rows.reset(payload[:worlds], [None if seed == STREAM_GOES_ON else seed for seed in seeds], json.loads(text) if text else None)


def close_seconds():
    return float(os.environ.get("GRAPEVINE_CLOSE_SECONDS", 0))


def serve(pipes):
    rows = answer_file = opened = times = None
    instances.alive = pipes.write_alive
    while True:
        message = pipes.read()
        if message is None:
            break
        kind, sequence, payload = message
        try:
            if kind == DIRECT or kind == STEP:
                ended = rows.step(payload[: -rows.count], payload[-rows.count :])
            elif kind == RESET:
                ended = reset(rows, payload)
            elif kind == RENDER:
                width, height, content = rows.render(struct.unpack("<I", payload)[0])
                pipes.write(HEADER.pack(MAGIC, PICTURE, sequence, 8 + len(content)) + struct.pack("<II", width, height) + content)
                continue
            elif kind == GOALS:
                content = rows.goal_rewards(payload)
                pipes.write(HEADER.pack(MAGIC, REWARDS, sequence, len(content)) + content)
                continue
            elif kind == MOVE:
                pipes.write_json(MOVED, sequence, rows.move(json.loads(payload)))
                continue
            else:
                request = json.loads(payload, object_hook=with_kinds)
                if request is None:
                    rows = times = None
                    is_clean = instances.release(close_seconds())
                    for guard in guards:
                        guard.finish()
                    pipes.write_json(READY, sequence, is_clean)
                    continue
                if request == "load":
                    load_bridge()
                    pipes.write_json(READY, sequence, None)
                    continue
                if request == "times":
                    pipes.write_json(READY, sequence, times())
                    continue
                guard_files(request, lambda reason: pipes.write_json(FAILED, pipes.sequence, {"code": "file", "reason": reason}))
                if "describes" in request:
                    opened, times = describe(request, lambda description: pipes.write_json(READY, pipes.sequence, description))
                    continue
                answer_file = open_answer_file(request["answerFile"])
                opened = opened or open_task(request)
                task, _, rows_module, *_ = opened
                instances.begin()
                instances.is_check = (request.get("use") or {}).get("role", "check") == "check"
                if request["separateRandom"]:
                    instances.on_turn = SeparateGlobals(request["seeds"])
                else:
                    seed_globals(request["seeds"][0])
                rows = rows_module.Rows(task, request, HEADER.size)
                pipes.write_json(READY, sequence, {**rows.form.described(), "direct": answer_file is not None})
                continue
        except Refusal as refusal:
            pipes.write_json(FAILED, sequence, refusal.json)
            return
        length = rows.fixed_bytes + ended * rows.row_bytes
        if kind == DIRECT:
            answer_file.write(sequence, memoryview(rows.frame)[HEADER.size : HEADER.size + length], rows.notices)
            rows.notices.clear()
            continue
        if rows.notices:
            for notice in rows.notices:
                pipes.write_json(NOTICE, sequence, notice)
            rows.notices.clear()
        HEADER.pack_into(rows.frame, 0, MAGIC, ROWS, sequence, length)
        pipes.write(memoryview(rows.frame)[: HEADER.size + length])


def describe(request, answer):
    """Gives `answer` the task's description. Returns what `open_task` does, and a function that times the instance, which stays open."""
    instances.is_check = True
    watch = FileWatch(request["arguments"], OWN_MODULES)
    task, form, _, timing, rehearsal = opened = open_task(request)
    # A run with a single instance (envs/host/grants.ts) gets no step here. It states what steps would have shown.
    single = request.get("single")
    if single is None:
        rehearsal.answer_caller(lambda: task.make(rehearsal.of_constructor(request["arguments"]), None))
    instances.begin()
    stopwatch = timing.Stopwatch()
    description, found, world = form.describe(task, request["arguments"], stopwatch, single)
    description.setdefault("unsaved", [one for env in instances.all() for one in unsaved_statistics(env)])
    description["files"] = watch.report(request["task"])
    description["outputs"] = watch.outputs()
    description["packages"] = installed_modules()
    watch.end()
    if found.players == 2:
        from grapevine_bridge.agents.random_play import try_game

        if single is None:
            try_game(world, found)
    answer(description)
    return opened, lambda: stopwatch.measure(found)


def leave_with_parent():
    """On Linux the kernel tells this process when the thread that started it has ended, even in the middle of a step."""
    if sys.platform == "linux":
        import ctypes

        PR_SET_PDEATHSIG = 1
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGTERM)


def be_template(folder, parent, mark, env=""):
    """Returns only in its forks."""
    from grapevine_bridge.life.template import fork_workers, import_engine

    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    leave_with_parent()
    if not fork_workers(folder, int(parent), mark, lambda: (load_bridge(), import_engine(env))):
        sys.exit()


def work(pipes):
    """Returns the exit code."""
    try:
        signal.signal(signal.SIGTERM, instances.leave)
        leave_with_parent()
        watch_over(pipes.reader.fileno(), instances.leave)
        serve(pipes)
    except (Leave, BrokenPipeError):
        pass
    except SystemExit as error:
        if isinstance(error.code, int):
            return error.code
        print(error.code or "sys.exit()", file=sys.stderr)
        return 1
    except BaseException:
        traceback.print_exc()
        return 1
    return 0


def main():
    # A handler rather than SIG_IGN, which the simulators that an environment starts would inherit.
    signal.signal(signal.SIGINT, on_sigint)
    if sys.platform != "win32":
        # A scheduler may warn every process of a job. The daemon then writes its checkpoint and closes the workers.
        for warning in (signal.SIGUSR1, signal.SIGUSR2):
            signal.signal(warning, lambda *_: None)
    if sys.argv[1:2] == ["--template"]:
        be_template(*sys.argv[2:])
    own, code = os.getpid(), 1
    if hasattr(os, "register_at_fork"):
        # Process.terminate() of multiprocessing must end a worker that an environment forked.
        os.register_at_fork(after_in_child=lambda: signal.signal(signal.SIGTERM, signal.SIG_DFL))
    try:
        code = work(Pipes())
    finally:
        try:
            if os.getpid() == own:
                instances.close_all(close_seconds())
                for guard in guards:
                    guard.finish()
                if "multiprocessing.util" in sys.modules:
                    # These free the named semaphores of an environment's pools, which would be reported as leaked.
                    sys.modules["multiprocessing.util"]._run_finalizers(0)
            sys.stdout.flush()
            sys.stderr.flush()
        finally:
            # Without the interpreter's own teardown, in which native libraries hang or crash.
            os._exit(code)


if __name__ == "__main__":
    main()
elif __name__ == "__mp_main__":
    inherit_guard()
    globals().update(inherited_names())

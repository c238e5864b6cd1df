"""What a policy needs the command line for: to be read from a checkpoint, evaluated, and written as ONNX."""

from __future__ import annotations

import contextlib
import json
import os
import statistics
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from .._spaces import Spaces
from .._tensors import read
from .command import Answer, answer, log
from .environment import Environment, environment_of
from .files import write_whole
from .statistics import Evaluation, game_results, info_metrics, played_episodes

# A name, a path, the bytes of a policy, or None for that of the run.
Opponent = str | os.PathLike[str] | bytes | None
# The codes of the refusals that the caller overrides.
Accepted = str | Sequence[str] | None

CHECKPOINT = b'"grapevine checkpoint '
# The digits of a run's id in the names of its files.
RUN_DIGITS = 16
# Part of the error for an argument that an environment does not take.
NO_ARGUMENT = " has no argument "
# Part of the error for an environment that lacks the masks of training.
NO_MASK = "the action mask is missing here"
# The standing warnings that keep a peer from saving. A later one is the more exact cause.
FAILURES = {"checkpoint_failed": "no checkpoint could be written", "folder_emptied": "the data folder was emptied", "disk_full": "the disk was full"}
# The share of a run that its policy may lack without a warning: STALE_SHARE_WHILE_FAILING in daemon/results/limits.ts.
STALE_SHARE = 0.05


def latest_folder(path: Path, run: str) -> Path:
    """`path`, or the folder to which the last checkpoint of its `run` was rescued: platform/node/rescue.ts."""
    if _newest(path / "rescued", run) is None:
        return path
    rescued = (path / "rescued").resolve()
    log.warning("Grapevine: The last checkpoint of %s was saved in %s, and is taken from there.", path, rescued)
    return rescued


def _newest(folder: Path, run: str) -> str | None:
    """The name of the newest numbered checkpoint of a run whose id begins with `run`."""
    names = (path.name for path in folder.glob("checkpoints/[0-9]*.safetensors"))
    return max((name for name in names if name.partition("-")[2].startswith(run[:RUN_DIGITS])), default=None)


def export_at(path: Path, env: Any, keep: str, run: str = "") -> bytes:
    """The policy of a file, or the one to `keep` of a data folder. `env` gives the spaces that a checkpoint does not hold."""
    if path.is_dir():
        if not any(path.glob("checkpoints/*.safetensors")):
            raise FileNotFoundError(f"There is no checkpoint in {path}; name the data folder of a run.")
        if kept := kept_export(path, keep, run):
            return kept
    else:
        data = path.read_bytes()
        if CHECKPOINT not in data[: 8 + int.from_bytes(data[:8], "little")]:
            return data
        if kept := _export_of_checkpoint(path, data):
            return kept
    try:
        return _warned(_export(path, None, keep, run) if env is None else _export_in(path, env, keep, run)).out
    except ValueError as error:
        if env is None and "env=" in str(error):
            raise ValueError(f"Loading {path} needs its custom environment; name its file or class, or give an instance: load_policy(path, env).") from None
        raise


def played_in(env: Any, env_kwargs: Mapping[str, Any] | None, facts: Mapping[str, Any], vector: bool = False) -> Environment:
    """`env`: as the user gave it, as `train` read it, or None for the one that the policy's facts name."""
    if env is not None:
        return env.with_arguments(env_kwargs) if isinstance(env, Environment) else environment_of(env, env_kwargs, vector)
    stated = facts["environment"]
    if stated["id"].startswith("gym:") and stated["version"] != "1":
        raise ValueError("A policy's file does not hold its custom environment; give it: policy.evaluate(env=MyEnv).")
    return Environment("", stated["id"], env_kwargs or {}, is_stated=True)


def usual_keep(folder: Path, run: str) -> str:
    """The policy to take of a data folder: the "best", or the "last" if `train` returned that one without a comparison and none has followed."""
    newest = _newest(folder, run) or ""
    digits = Path(newest).stem.partition("-")[2]
    with contextlib.suppress(OSError, ValueError, KeyError):
        header = json.loads(read((folder / "checkpoints" / f"best-{digits}.safetensors").read_bytes())[1]["header"])
        if (header.get("evaluation") or {}).get("hasFallen"):
            message = 'Grapevine: the last policy of %s is clearly worse than that of step %s, so the best is loaded; keep="last" gives the last.'
            log.warning(message, folder, f"{header['steps']:,}")
            return "best"
    last = folder / "exports" / newest
    if not last.is_file() or last.with_name(f"winner-{newest}").exists():
        return "best"
    return "best" if any(choice.stat().st_mtime > last.stat().st_mtime for choice in folder.glob(f"choices/{digits}/*.json")) else "last"


def kept_export(folder: Path, keep: str, run: str = "") -> bytes | None:
    """What `train` left, unless the run was continued since: session/train/kept-exports.ts."""
    newest = _newest(folder, run)
    path = folder / "exports" / (f"winner-{newest}" if keep == "best" else str(newest))
    if not path.exists():
        return None
    _warn_of_failed_checkpoints(folder, str(newest))
    return path.read_bytes()


def _warn_of_failed_checkpoints(folder: Path, newest: str) -> None:
    """A kept export is loaded without the command line, which would otherwise give this warning: daemon/results/staleness.ts."""
    # A folder may have no ledger. wire/ledger/encoding.ts has the order of an entry's fields.
    with contextlib.suppress(OSError, ValueError, KeyError, IndexError, TypeError):
        ledger = json.loads((folder / "ledgers" / f"{Path(newest).stem.partition('-')[2]}.json").read_bytes())["ledger"]
        entries = {**ledger["guests"]["byPeer"], **ledger["trusted"]["byPeer"]}
        causes = {peer: text for peer, entry in entries.items() if entry[6] for code, text in FAILURES.items() if code in dict(entry[6][7])}
        if not causes:
            return
        saved = json.loads(read((folder / "checkpoints" / newest).read_bytes())[1]["header"])
        steps, cause = entries[saved["peer"]][0], causes[saved["peer"]]
        if steps - saved["steps"] - saved.get("learned", {}).get("lostSteps", 0) >= STALE_SHARE * steps:
            message = "Grapevine: This policy is far older than its run. The latest checkpoint is from step %s, and training went on to step %s: %s."
            log.warning(message, f"{saved['steps']:,}", f"{steps:,}", cause)


def _export_of_checkpoint(path: Path, checkpoint: bytes) -> bytes | None:
    """What `train` left of its last or best checkpoint. The best one keeps its name when it is replaced, so the export may be of an earlier state."""
    try:
        export = (path.resolve().parent.parent / "exports" / path.resolve().name).read_bytes()
        saved, exported_from = json.loads(read(checkpoint)[1]["header"]), json.loads(read(export)[1]["policy"])
        return export if all(saved[name] == exported_from[name] for name in ("run", "version", "steps")) else None
    except (OSError, ValueError, KeyError):
        # The command `export` says what is wrong with the checkpoint.
        return None


def exported(path: Path, environment: Environment | None, keep: str, run: str, summary: Mapping[str, Any] | None = None) -> Answer:
    """The "last" or "best" policy of a data folder, or that of a checkpoint. `environment` has its spaces; None: it is built in, or an id.

    With the run's `summary`, the answer has that of the policy.
    """
    return _warned(_export(path, environment, keep, run, *([] if summary is None else [f"--summary={json.dumps(summary)}"])))


def _export(path: Path, environment: Environment | None, keep: str, run: str, *more: str) -> Answer:
    words = ["export", os.path.abspath(path), *(["--of", "self"] if keep == "last" else []), *([f"--run={run}"] if run else []), *more]
    return answer(lambda folder: [*words, "--out", str(folder / "out"), *environment_flags(environment, folder)], remarks=False)


def _warned(result: Answer) -> Answer:
    for note in result.said.get("notes", ()):
        log.warning("Grapevine: %s", note)
    return result


def has_spaces(env: Any) -> bool:
    """False for an id, a file, a function, and a class that sets its spaces when it is created."""
    return hasattr(env, "observation_space") or not (callable(env) or isinstance(env, (str, os.PathLike)))


def _export_in(path: Path, env: Any, keep: str, run: str) -> Answer:
    """If `env` cannot be played, a comparison fails in its stand-in, and the command says which policy it took instead."""
    if not has_spaces(env):
        try:
            return _export(path, environment_of(env, None), keep, run)
        except ValueError as error:
            if NO_ARGUMENT not in str(error) or not callable(env):
                raise
        with contextlib.closing(env()) as instance:
            return _export_in(path, instance, keep, run)
    if keep == "best" and path.is_dir():
        # An instance takes no arguments, so a run that had some is played in the instance's class.
        for form in env, type(env):
            try:
                result = _export(path, environment_of(form, None), keep, run)
            except (TypeError, ValueError) as error:
                if NO_ARGUMENT not in str(error):
                    break
            else:
                if not any(NO_ARGUMENT in note for note in result.said.get("notes", ())):
                    return result
    try:
        return _export(path, _with_spaces_of(env), keep, run)
    except ValueError as error:
        if NO_MASK not in str(error):
            raise
    # The caller gives masks to `predict`, so the instance need not show them.
    return _export(path, _with_spaces_of(env, masked=True), keep, run)


def _with_spaces_of(env: Any, masked: bool = False) -> Environment:
    """An environment that has the spaces and masks of `env` and does nothing, so that no second simulator is started to read a checkpoint."""
    import gymnasium

    spaces = Spaces(env)
    from grapevine_bridge.mask_sources import may_give_masks  # type: ignore[import-not-found, unused-ignore]

    observations, actions, flags = spaces.observation_space, spaces.action_space, spaces.mask_layout.size
    inner = getattr(env, "unwrapped", env)
    gives_masks = masked or hasattr(inner, "action_masks") or may_give_masks(env)
    is_masked = flags > 0 and gives_masks
    each = {name: (env.observation_space(name), env.action_space(name)) for name in getattr(env, "possible_agents", ())}
    if any(own != (observations, actions) for own in each.values()):
        return _with_agents(each, gives_masks)

    class StandIn(gymnasium.Env[Any, Any]):
        observation_space, action_space = observations, actions

        def reset(self, *, seed: int | None = None, options: Any = None) -> tuple[Any, dict[str, Any]]:
            return observations.sample(), {"action_mask": None} if is_masked else {}

        def step(self, action: Any) -> Any:
            raise RuntimeError("the environment given to load_policy cannot be copied to a worker process")

    return environment_of(StandIn, None)


def _with_agents(spaces: Mapping[Any, tuple[Any, Any]], is_masked: bool) -> Environment:
    """The same for agents whose `spaces` differ."""

    class StandIn:
        possible_agents = agents = tuple(spaces)

        def observation_space(self, agent: Any) -> Any:
            return spaces[agent][0]

        def action_space(self, agent: Any) -> Any:
            return spaces[agent][1]

        def reset(self, seed: int | None = None, options: Any = None) -> tuple[Any, Any]:
            return {agent: seen.sample() for agent, (seen, _) in spaces.items()}, dict.fromkeys(spaces, {"action_mask": None} if is_masked else {})

    return environment_of(StandIn, None)


def evaluated(data: bytes, environment: Environment, how: Sequence[str], opponent: Opponent, data_dir: str | None) -> Evaluation:
    """`how` is a result of `playing_flags`."""

    def words(folder: Path) -> list[str]:
        return ["eval", _written(data, folder), *how, *_against(opponent, folder), *environment_flags(environment, folder)]

    try:
        said = answer(words, data_dir=data_dir).said
    except ValueError as error:
        _, refused, why = str(error).partition(" cannot be the opponent. ")
        if refused and isinstance(opponent, bytes):
            # Its file was a temporary one.
            raise ValueError(f"The policy given as opponent= does not fit. {why}") from None
        raise
    played = played_episodes(said)
    games = game_results({**said, "opponent": "a policy"} if isinstance(opponent, bytes) else said)
    mean, std = statistics.fmean(played["returns"]), statistics.pstdev(played["returns"])
    interval = said["interval"] and (float(said["interval"][0]), float(said["interval"][1]))
    return Evaluation(mean, std, interval=interval, **played, **info_metrics(said), **games)


def playing_flags(episodes: int, deterministic: bool | None, seed: int | None, n_envs: int | None, accept: Accepted, data_dir: str | None) -> list[str]:
    """The flags of `grapevine eval` for these arguments of `evaluate`."""
    acting = ["--as-judged"] if deterministic is None else ["--deterministic"] if deterministic else []
    codes = [accept] if isinstance(accept, str) else accept or []
    given = (("episodes", episodes), ("seed", seed), ("n-envs", n_envs), ("arguments-in", data_dir), *(("accept", code) for code in codes))
    return [*acting, *(f"--{name}={value}" for name, value in given if value is not None)]


def _against(opponent: Opponent, folder: Path) -> list[str]:
    if opponent is None:
        return []
    if isinstance(opponent, bytes):
        return [f"--opponent={_written(opponent, folder, 'opponent')}"]
    if not isinstance(opponent, (str, os.PathLike)):
        raise TypeError(f"opponent must be a name, a policy or the path of one, not {opponent!r}.")
    return [f"--opponent={os.path.expanduser(opponent)}"]


def save(data: bytes, path: Path, inputs: str) -> None:
    """Replaces the file whole or not at all."""
    if path.suffix.lower() not in (".safetensors", ".onnx"):
        raise ValueError(f'A policy is saved as .safetensors or .onnx, not as "{path.name}"; write "{path.stem or "policy"}.safetensors".')
    if inputs not in ("flat", "named"):
        raise ValueError(f'inputs must be "flat" or "named", not {inputs!r}.')
    if inputs == "named" and path.suffix.lower() != ".onnx":
        raise ValueError(f'Only an ONNX model has named inputs; write "{path.stem}.onnx", or leave out inputs="named".')
    if path.suffix.lower() == ".onnx":
        source = data
        data = answer(lambda folder: ["export", _written(source, folder), "--format", "onnx", "--inputs", inputs, "--out", str(folder / "out")]).out
    path.parent.mkdir(parents=True, exist_ok=True)
    write_whole(path, data)


def _written(data: bytes, folder: Path, name: str = "policy") -> str:
    path = folder / f"{name}.safetensors"
    path.write_bytes(data)
    return str(path)


def environment_flags(environment: Environment | None, folder: Path) -> list[str]:
    if environment is None:
        return []
    named = [] if environment.is_stated else [f"--env={environment.env_flag(folder)}"]
    return [*named, *(f"--set={one}" for one in environment.sets())]

"""One run of `npm run bench -- envpool`, for measures/pinned.ts. Each side imports its library itself."""

import functools
import json
import sys
import time
from collections.abc import Callable
from typing import Any

import envpool
import gymnasium
import numpy as np

ENVIRONMENTS = 32
LAYERS = [64, 64]
# By Stable-Baselines3's names.
SETTINGS: dict[str, Any] = {
    "n_steps": 64,
    "batch_size": 512,
    "n_epochs": 4,
    "learning_rate": 1e-3,
    "gamma": 0.99,
    "gae_lambda": 0.95,
    "clip_range": 0.2,
    "ent_coef": 0.0,
    "vf_coef": 0.5,
    "max_grad_norm": 0.5,
}
MINIBATCHES = ENVIRONMENTS * SETTINGS["n_steps"] // SETTINGS["batch_size"]

Run = dict[str, Any]
# Takes the steps so far, and the mean return of the last 100 training episodes.
Note = Callable[[int, float | None], None]


def make_pool(run: Run, count: int, first: int = 0) -> Any:
    """EnvPool seeds its environments with consecutive numbers."""
    return envpool.make_gymnasium(run["env"], num_envs=count, seed=run["seed"] * ENVIRONMENTS + first)


class SameStep(gymnasium.Env[Any, Any]):
    """A pool that resets in the step that ends an episode, as Stable-Baselines3 and Sample Factory expect."""

    def __init__(self, run: Run, count: int, first: int = 0) -> None:
        self.pool, self.num_agents = make_pool(run, count, first), count
        self.observation_space = self.pool.observation_space
        self.action_space = gymnasium.spaces.Box(-1, 1, self.pool.action_space.shape, np.float32)

    def reset(self, **_: Any) -> Any:
        return self.pool.reset()[0], {}

    def step(self, actions: Any) -> Any:
        observations, rewards, terminated, truncated, _ = self.pool.step(np.clip(actions, -1, 1))
        ended = np.flatnonzero(terminated | truncated)
        self.final_observations = dict(zip(ended, observations[ended]))
        if len(ended):
            observations[ended] = self.pool.reset(ended)[0]
        return observations, rewards, terminated, truncated, {}


def step_only(run: Run, note: Note) -> None:
    pool = make_pool(run, ENVIRONMENTS)
    pool.reset()
    shape = (run["steps"] // ENVIRONMENTS, ENVIRONMENTS, *pool.action_space.shape)
    for step, actions in enumerate(np.random.default_rng(run["seed"]).uniform(-1, 1, shape), 1):
        pool.step(actions)
        note(step * ENVIRONMENTS, None)


def with_grapevine(run: Run, note: Note) -> None:
    import grapevine

    # As an entry of rl-zoo3, so that all else is as in Stable-Baselines3. An entry has no policy lag unless it is given.
    entry = {"policy": "MlpPolicy", "n_timesteps": run["steps"], "n_envs": ENVIRONMENTS, "normalize": True}
    grapevine.train(
        lambda count: make_pool(run, count),
        vector=True,
        algo="ppo",
        config={**entry, **SETTINGS, "policy_kwargs": {"net_arch": LAYERS}},
        seed=run["seed"],
        data_dir="run",
        callback=lambda now: note(now.steps, now.return_mean),
        verbose=False,
        policyLag=1,
    )


def with_sb3(run: Run, note: Note) -> None:
    import torch
    from stable_baselines3 import PPO
    from stable_baselines3.common.callbacks import BaseCallback
    from stable_baselines3.common.vec_env import VecEnv, VecMonitor, VecNormalize

    env = SameStep(run, ENVIRONMENTS)

    class Adapter(VecEnv):
        def reset(self) -> Any:
            return env.reset()[0]

        def step_async(self, actions: Any) -> None:
            self.actions = actions

        def step_wait(self) -> Any:
            observations, rewards, terminated, truncated, _ = env.step(self.actions)
            infos: list[dict[str, Any]] = [{} for _ in range(ENVIRONMENTS)]
            for row, final in env.final_observations.items():
                infos[row] = {"terminal_observation": final, "TimeLimit.truncated": not terminated[row]}
            return observations, rewards, terminated | truncated, infos

        def nothing(self, *_: Any, **__: Any) -> Any:
            return [None] * ENVIRONMENTS

        close = get_attr = set_attr = env_method = env_is_wrapped = nothing

    class Watch(BaseCallback):
        def _on_step(self) -> bool:
            return True

        def _on_rollout_end(self) -> None:
            returns = [episode["r"] for episode in self.model.ep_info_buffer or []]
            note(self.num_timesteps, float(np.mean(returns)) if returns else None)

    torch.set_num_threads(run["threads"])
    vector = VecNormalize(VecMonitor(Adapter(ENVIRONMENTS, env.observation_space, env.action_space)))
    PPO("MlpPolicy", vector, policy_kwargs={"net_arch": LAYERS}, seed=run["seed"], device="cpu", **SETTINGS).learn(run["steps"], Watch())


def make_split(run: Run, count: int, _name: str, _cfg: Any, place: Any, render_mode: str | None = None) -> SameStep:
    return SameStep(run, count, count * place.env_id if place else 0)


def with_sample_factory(run: Run, note: Note) -> None:
    from sample_factory.algo.runners.runner import AlgoObserver
    from sample_factory.cfg.arguments import parse_full_cfg, parse_sf_args
    from sample_factory.envs.env_utils import register_env
    from sample_factory.train import make_runner

    class Watch(AlgoObserver):
        def on_training_step(self, runner: Any, _iteration: int) -> None:
            returns = runner.policy_avg_stats.get("reward", [[]])[0]
            note(runner.env_steps.get(0, 0), float(np.mean(returns)) if returns else None)

    splits = 1 if run["serial"] else 2
    names = {"n_steps": "rollout", "n_epochs": "num_epochs", "clip_range": "ppo_clip_ratio"}
    names |= {"ent_coef": "exploration_loss_coeff", "vf_coef": "value_loss_coeff"}
    flags = {
        **{names.get(name, name): value for name, value in SETTINGS.items()},
        "env": "pool",
        "seed": run["seed"],
        "train_for_env_steps": run["steps"],
        "device": "cpu",
        "with_wandb": False,
        "serial_mode": run["serial"],
        "async_rl": not run["serial"],
        "batched_sampling": True,
        "set_workers_cpu_affinity": False,
        "num_workers": 1,
        "num_envs_per_worker": splits,
        "worker_num_splits": splits,
        "num_batches_per_epoch": MINIBATCHES,
        "use_rnn": False,
        "nonlinearity": "tanh",
        "actor_critic_share_weights": False,
        "adaptive_stddev": False,
        "normalize_input": True,
        "normalize_returns": True,
        "value_bootstrap": True,
        "policy_initialization": "torch_default",
    }
    words = [*(f"--{name}={value}" for name, value in flags.items()), "--encoder_mlp_layers", *map(str, LAYERS)]
    register_env("pool", functools.partial(make_split, run, ENVIRONMENTS // splits))
    _, runner = make_runner(parse_full_cfg(parse_sf_args(words)[0], words))
    runner.register_observer(Watch())
    if runner.init() or runner.run():
        sys.exit("Sample Factory failed.")


def restore_torchscript() -> None:
    """Sample Factory 2.1.1 uses names that PyTorch 2.16 has only in a private module."""
    import torch.jit._script

    for name in ("script", "ScriptModule", "RecursiveScriptModule"):
        vars(torch.jit).setdefault(name, getattr(torch.jit._script, name))


def main() -> None:
    run = json.loads(sys.argv[1])
    progress: list[tuple[float, int]] = []
    figures: dict[str, float] = {}

    def note(steps: int, return_mean: float | None) -> None:
        progress.append((time.monotonic(), steps))
        if return_mean is not None:
            figures["trainingReturn"] = return_mean

    {"none": step_only, "grapevine": with_grapevine, "sb3": with_sb3, "sample-factory": with_sample_factory}[run["library"]](run, note)
    print(json.dumps({"progress": progress, "figures": figures}))


# Also in the processes that Sample Factory spawns, which import this file as __mp_main__.
if __name__ in ("__main__", "__mp_main__") and json.loads(sys.argv[1])["library"] == "sample-factory":
    restore_torchscript()

if __name__ == "__main__":
    main()

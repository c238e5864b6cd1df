"""A whole training run as one JAX function, and rejax's for a case of cases.ts."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import jax
from rejax import PPO, SAC


@dataclass(frozen=True)
class Program:
    #: From a key to the policy's weights, the environment steps since learning started, and the updates that it took.
    train: Callable[[jax.Array], tuple[Any, jax.Array, jax.Array]]
    #: From weights, one observation and a key to a sampled action.
    act: Callable[[Any, jax.Array, jax.Array], jax.Array]
    env: Any
    env_params: Any


def rejax_program(work: dict[str, Any]) -> Program:
    given = work["hyperparameters"]
    before = given.get("learningStarts", 0)
    steps = before + work["steps"]
    layers = work["network"]["torso"] + work["network"]["head"]
    units, activation = [layer["units"] for layer in layers], layers[0]["activation"]
    common = {
        "env": work["environment"],
        "num_envs": given["environments"],
        "learning_rate": given["learningRate"],
        "gamma": given["gamma"],
        "total_timesteps": steps,
        "eval_freq": steps,
        "skip_initial_evaluation": True,
        "normalize_observations": "planned" in work,
        "normalize_rewards": "planned" in work,
    }
    if work["algorithm"] == "sac":
        algo = SAC.create(
            **common,
            num_epochs=given["updatesPerStep"],
            buffer_size=given["replayCapacity"],
            fill_buffer=before,
            batch_size=given["batchSize"],
            polyak=1 - given["targetShare"],
            hidden_layer_sizes=units,
            agent_kwargs={"activation": activation},
        )
    else:
        algo = PPO.create(
            **common,
            num_steps=given["rolloutLength"],
            num_minibatches=given["environments"] * given["rolloutLength"] // given["batchSize"],
            num_epochs=given["epochs"],
            gae_lambda=given["lambda"],
            clip_eps=given["clipRange"],
            vf_coef=2 * given["valueCoefficient"],
            ent_coef=given["entropyCoefficient"],
            max_grad_norm=given["maxGradientNorm"],
            agent_kwargs={"activation": activation, "hidden_layer_sizes": units},
        )
    algo = algo.replace(eval_callback=lambda *_: ())

    def train(key: jax.Array) -> tuple[Any, jax.Array, jax.Array]:
        state, _ = algo.train(key)
        return (state.actor_ts.params, state.obs_rms_state), state.global_step - before, state.actor_ts.step

    def act(weights: Any, seen: jax.Array, key: jax.Array) -> jax.Array:
        parameters, moments = weights
        if algo.normalize_observations:
            seen = algo.normalize_obs(moments, seen)
        return algo.actor.apply(parameters, seen[None], key, method="act").squeeze()

    return Program(train, act, algo.env, algo.env_params)

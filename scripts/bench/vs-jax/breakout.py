"""PPO on gymnax's MinAtar Breakout in plain JAX: rejax has no convolution, and no network that policy and value share."""

from typing import Any

import flax.linen as nn
import gymnax
import jax
import jax.numpy as jnp
import optax
from programs import Program


class Network(nn.Module):
    """From images to the log-probabilities of actions, and values."""

    filters: int
    kernel: int
    units: int
    actions: int
    patches: bool

    @nn.compact
    def __call__(self, x: jax.Array) -> tuple[jax.Array, jax.Array]:
        rows, side = len(x), x.shape[1] - self.kernel + 1
        if self.patches:
            x = jnp.concatenate([x[:, i : i + side, j : j + side] for i in range(self.kernel) for j in range(self.kernel)], -1)
            x = nn.Dense(self.filters)(x.reshape(rows * side * side, -1))
        else:
            x = nn.Conv(self.filters, (self.kernel, self.kernel), padding="VALID")(x)
        x = nn.LayerNorm()(nn.relu(nn.Dense(self.units)(nn.relu(x).reshape(rows, -1))))
        logits = nn.Dense(self.actions, kernel_init=nn.initializers.orthogonal(0.01))(x)
        return nn.log_softmax(logits), nn.Dense(1)(x)[:, 0]


def chosen(log_probs: jax.Array, actions: jax.Array) -> jax.Array:
    return jnp.take_along_axis(log_probs, actions[:, None], 1)[:, 0]


def breakout_program(work: dict[str, Any], patches: bool) -> Program:
    """`patches`: a matrix product of the image's patches in the place of XLA's convolution."""
    given = work["hyperparameters"]
    envs, length, batch, epochs = (given[name] for name in ("environments", "rolloutLength", "batchSize", "epochs"))
    rows = envs * length
    iterations = work["steps"] // rows
    env, env_params = gymnax.make("Breakout-MinAtar", use_minimal_action_set=False)
    convolution, dense, _ = work["network"]["torso"]
    network = Network(convolution["filters"], convolution["kernel"], dense["units"], env.num_actions, patches)
    rate = optax.linear_schedule(given["learningRate"], given["finalLearningRate"], iterations * epochs * rows // batch)
    adam = optax.adam(rate, b2=given["optimiserDecay"], eps=given["optimiserEpsilon"])
    optimiser = optax.chain(optax.clip_by_global_norm(given["maxGradientNorm"]), adam)

    def loss(weights: Any, seen: jax.Array, actions: jax.Array, old: jax.Array, advantages: jax.Array, targets: jax.Array) -> jax.Array:
        log_probs, values = network.apply(weights, seen)
        ratio = jnp.exp(chosen(log_probs, actions) - old)
        advantages = (advantages - advantages.mean()) / (advantages.std() + 1e-8)
        gain = jnp.minimum(ratio * advantages, ratio.clip(1 - given["clipRange"], 1 + given["clipRange"]) * advantages).mean()
        entropy = -(jnp.exp(log_probs) * log_probs).sum(1).mean()
        return -gain + given["valueCoefficient"] * ((values - targets) ** 2).mean() - given["entropyCoefficient"] * entropy

    def collect(weights: Any, where: Any, key: jax.Array) -> tuple[Any, list[jax.Array]]:
        """`where`: observations and states of the environments. Returns that after the rollout, and the arguments of `loss`."""

        def step(where: Any, key: jax.Array) -> tuple[Any, Any]:
            seen, state = where
            action_key, step_key = jax.random.split(key)
            log_probs, values = network.apply(weights, seen)
            actions = jax.random.categorical(action_key, log_probs)
            keys = jax.random.split(step_key, envs)
            after, state, rewards, ended, _ = jax.vmap(env.step, (0, 0, 0, None))(keys, state, actions, env_params)
            return (after, state), (seen, actions, chosen(log_probs, actions), values, rewards, ended)

        def back(later: Any, row: Any) -> tuple[Any, jax.Array]:
            (advantage, next_value), (value, reward, ended) = later, row
            advantage = reward - value + given["gamma"] * (1 - ended) * (next_value + given["lambda"] * advantage)
            return (advantage, value), advantage

        where, (seen, actions, old, values, rewards, ended) = jax.lax.scan(step, where, jax.random.split(key, length))
        _, advantages = jax.lax.scan(back, (jnp.zeros(envs), network.apply(weights, where[0])[1]), (values, rewards, ended), reverse=True)
        return where, [column.reshape(rows, *column.shape[2:]) for column in (seen, actions, old, advantages, advantages + values)]

    def iterate(carry: Any, key: jax.Array) -> tuple[Any, None]:
        weights, moments, where = carry
        rollout_key, order_key = jax.random.split(key)
        where, table = collect(weights, where, rollout_key)

        def update(carry: Any, minibatch: jax.Array) -> tuple[Any, None]:
            weights, moments = carry
            change, moments = optimiser.update(jax.grad(loss)(weights, *[column[minibatch] for column in table]), moments)
            return (optax.apply_updates(weights, change), moments), None

        order = jax.vmap(lambda key: jax.random.permutation(key, rows))(jax.random.split(order_key, epochs))
        (weights, moments), _ = jax.lax.scan(update, (weights, moments), order.reshape(-1, batch))
        return (weights, moments, where), None

    def train(key: jax.Array) -> tuple[Any, jax.Array, jax.Array]:
        reset_key, weights_key, key = jax.random.split(key, 3)
        where = jax.vmap(env.reset, (0, None))(jax.random.split(reset_key, envs), env_params)
        weights = network.init(weights_key, where[0])
        (weights, moments, _), _ = jax.lax.scan(iterate, (weights, optimiser.init(weights), where), jax.random.split(key, iterations))
        _, (adam_state, _) = moments
        return weights, jnp.array(iterations * rows), adam_state.count

    def act(weights: Any, seen: jax.Array, key: jax.Array) -> jax.Array:
        return jax.random.categorical(key, network.apply(weights, seen[None])[0][0])

    return Program(train, act, env, env_params)

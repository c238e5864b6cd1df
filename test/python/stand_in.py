"""As much of Stable-Baselines3 as the callback touches, where PyTorch is missing: `install()` puts it where `import stable_baselines3` finds it."""

import sys
import types

import numpy as np


class BaseCallback:
    def __init__(self, verbose=0):
        self.verbose, self.locals = verbose, {}

    def init_callback(self, model):
        self.model = model

    @property
    def training_env(self):
        return self.model.env

    @property
    def num_timesteps(self):
        return self.model.num_timesteps

    @property
    def logger(self):
        return self.model

    def on_step(self):
        return self._on_step()


class RunningMeanStd:
    def __init__(self, epsilon=1e-4, shape=()):
        self.mean, self.var, self.count = np.zeros(shape), np.ones(shape), epsilon


class VecNormalize:
    norm_obs, norm_reward, clip_obs, epsilon = True, False, 10.0, 1e-8

    def __init__(self):
        self.obs_rms, self.ret_rms = RunningMeanStd(shape=(2,)), RunningMeanStd()

    def get_attr(self, name):
        return [types.SimpleNamespace(id="Test-v0")]


class Model:
    """Learns with every second rollout: the first one only fills a memory."""

    gamma = 0.99

    def __init__(self, seed):
        self.random = np.random.default_rng(seed)
        self.weights = {"a": self.random.normal(size=(3, 2)).astype("f4"), "b": np.zeros(2, "f4")}
        self.log_ent_coef = np.ones(1, "f4")
        self.policy = types.SimpleNamespace(named_parameters=lambda: self.weights.items(), named_buffers=lambda: ())
        self.env, self.num_timesteps, self._n_updates, self.recorded = VecNormalize(), 0, 0, {}
        self.lr_schedule = float

    def record(self, name, value):
        self.recorded[name] = value

    def learn(self, rollouts, callback, during=lambda rollout: None):
        callback.init_callback(self)
        callback._on_training_start()
        for rollout in range(rollouts):
            callback._on_rollout_start()
            self.env.obs_rms.update(self.random.normal(5, 2, size=(10, 2)))
            self.num_timesteps += 10
            callback.locals["infos"] = [{}, {"episode": {"r": np.float64(rollout)}}]
            callback.on_step()
            during(rollout)
            if rollout > 0:
                self._n_updates += 1
                self.weights["a"] += self.lr_schedule(1.0) * 1e-3
        callback._on_training_end()


class PPO(Model):
    """Reads `n_steps` and empties its buffer before the callback hears of a rollout, as OnPolicyAlgorithm does."""

    n_epochs, n_envs, n_steps, batch_size = 4, 2, 256, 96

    def __init__(self, seed):
        super().__init__(seed)
        self.rollout_buffer = Buffer(self.n_steps)

    def learn(self, rollouts, callback, during):
        callback.init_callback(self)
        callback._on_training_start()
        for rollout in range(rollouts):
            length = self.n_steps
            self.rollout_buffer.reset()
            callback._on_rollout_start()
            during(rollout, length)
            callback._on_rollout_end()
            self._n_updates += 1
        callback._on_training_end()


class Buffer:
    def __init__(self, size):
        self.buffer_size = size

    def reset(self):
        self.rewards = np.zeros(self.buffer_size)


def install():
    for name, members in {
        "": {},
        ".common": {},
        ".common.base_class": {"BaseAlgorithm": Model},
        ".common.callbacks": {"BaseCallback": BaseCallback},
        ".common.running_mean_std": {"RunningMeanStd": RunningMeanStd},
        ".common.vec_env": {"VecEnv": VecNormalize, "VecNormalize": VecNormalize, "unwrap_vec_normalize": lambda env: env},
    }.items():
        module = types.ModuleType(f"stable_baselines3{name}")
        module.__dict__.update(members, __path__=[])
        sys.modules[module.__name__] = module

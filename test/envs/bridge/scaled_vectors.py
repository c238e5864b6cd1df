"""The task of scaled.py in vector environments."""

import gymnasium as gym
from scaled import KINDS

vector = True


def make(count, kind="bare", library="sync", around=None):
    makers = [KINDS[kind]] * count
    if library in ("dummy", "subprocess"):
        from stable_baselines3.common import vec_env

        env = (vec_env.DummyVecEnv if library == "dummy" else vec_env.SubprocVecEnv)(makers)
        return vec_env.VecNormalize(env, norm_obs=False) if around else env
    mode = "SameStep" if library == "same step" else "NextStep"
    env = (gym.vector.AsyncVectorEnv if library == "async" else gym.vector.SyncVectorEnv)(makers, autoreset_mode=mode)
    if around == "clip":
        return gym.wrappers.vector.ClipReward(env, -1, 1)
    return gym.wrappers.vector.NormalizeReward(env) if around else env

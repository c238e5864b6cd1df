"""Vector environments: those of Gymnasium, Stable-Baselines3 and EnvPool, stepped as a batch."""

CartPole-v1:
  policy: 'MlpPolicy'
  n_timesteps: !!float 3e4
  learning_rate: !!float 1e-3
  learning_starts: 0
  train_freq: [8, "step"]
  gradient_steps: 2
  target_update_interval: 400
  policy_kwargs: "dict(net_arch=[96, 32])"

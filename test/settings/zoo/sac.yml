Pendulum-v1:
  policy: 'MlpPolicy'
  n_timesteps: 6000
  learning_rate: lin_2e-3
  batch_size: 64
  ent_coef: 'auto'
  n_envs: 2
  train_freq: 16
  gradient_steps: -1
  normalize: True
  policy_kwargs:
    net_arch: { pi: [32, 32], qf: [64, 48] }

Acrobot-v1:
  policy: 'MlpPolicy'
  n_timesteps: !!float 6e4
  n_envs: 12
  normalize: true
  ent_coef: .0
  policy_kwargs: "dict(optimizer_class=RMSpropTFLike, optimizer_kwargs=dict(eps=1e-6))"

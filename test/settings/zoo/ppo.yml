CartPole-v1: &common
  policy: 'MlpPolicy'
  n_timesteps: !!float 4e4
  n_envs: 4
  n_steps: 64
  learning_rate: lin_2e-3
  clip_range: 0.25

Pendulum-v1:
  <<: *common
  n_timesteps: !!float 30000
  normalize: "{'norm_obs': True, 'norm_reward': False}"
  frame_stack: 2
  use_sde: False
  policy_kwargs: "dict(log_std_init=-1.5,
                       activation_fn=nn.ReLU,
                       net_arch=dict(pi=[32], vf=[48, 24]),
  )"

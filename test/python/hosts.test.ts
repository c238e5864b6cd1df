/** `Swarm(hosts=...)`: the user's script runs on hosts that are folders of this machine. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { eventually, FakeHosts, processesIn, program } from '../support/hosts.ts'
import { pathWithOnlyPython, writeRequirements } from '../support/wheels.ts'
import { packaged, withoutNumpy, withoutTorch } from './support.ts'

const elsewhere = process.platform !== 'linux' && 'looks at processes as Linux shows them'
const WITH_NODE = `unset PYTHONPATH; PATH=$HOME/bin:'${dirname(process.execPath)}':$PATH`

function python(hosts: FakeHosts, ...words: string[]) {
  const env = { ...packaged(), GRAPEVINE_SSH: hosts.ssh, HOME: join(hosts.root, 'project'), OMP_NUM_THREADS: '1' }
  return promisify(execFile)('python3', words, { cwd: env.HOME, env, timeout: 240_000 })
}

const EXTRACTOR = `
from pathlib import Path
import torch
from stable_baselines3.common.torch_layers import BaseFeaturesExtractor

class Extractor(BaseFeaturesExtractor):
    def __init__(self, space):
        super().__init__(space, int((Path(__file__).parent / "width.txt").read_text()))
        self.layer = torch.nn.Linear(4, self.features_dim)

    def forward(self, observations):
        return torch.sin(self.layer(observations))
`

/** The launcher's learning rate is 0, so its extractor changes only by what hosts learn. */
const SB3_SCRIPT = `
from pathlib import Path
import grapevine.sb3
from stable_baselines3 import PPO
from stable_baselines3.common.callbacks import BaseCallback
from nets.extractor import Extractor

rate = 1e-3 if grapevine.rank() else 0.0
model = PPO("MlpPolicy", "CartPole-v1", rate, n_steps=128, n_epochs=2, seed=1, policy_kwargs={"features_extractor_class": Extractor})
weight = model.policy.features_extractor.layer.weight
before = weight.clone()
shared = grapevine.sb3.Swarm(hosts=["a", "b"], requirements="requirements.txt", flags=["--listen", "127.0.0.1:0"])

class Until(BaseCallback):
    def _on_training_start(self):
        (Path.home() / "first").write_text(str(model._last_obs))

    def _on_step(self):
        return bool(grapevine.rank() or shared.swarm.peers < 2 or shared.swarm.mixes < 4 or (weight - before).abs().max() < 0.01)

model.learn(10**9, callback=[shared, Until()])
`

test('a Stable-Baselines3 script with its own extractor trains on two hosts that have only Python', {
  skip: elsewhere || withoutTorch(),
}, async (context) => {
  const hosts = new FakeHosts(context)
  const project = join(hosts.root, 'project')
  const homes = ['a', 'b'].map((name) => hosts.add(name, 'unset PYTHONPATH; PATH=$HOME/bin'))
  homes.forEach(pathWithOnlyPython)
  writeRequirements(project)
  for (const [name, text] of Object.entries({ 'train.py': SB3_SCRIPT, 'nets/extractor.py': EXTRACTOR, 'nets/width.txt': '12' }))
    program(join(project, name), text)
  const { stderr } = await python(hosts, 'train.py')
  for (const name of ['a', 'b'])
    assert.match(stderr, new RegExp(`host ${name}: installing requirements.txt\n[^]*host ${name}: copied \\d+ files, started 1 peer`))
  assert.match(stderr, /Host a has other versions, .*numpy 1\.23 \(here \d/)
  const firsts = [project, ...homes].map((home) => readFileSync(join(home, 'first'), 'utf8'))
  assert.equal(new Set(firsts).size, 3)
  await eventually('no process is left', 5_000, () => processesIn(hosts.root).length === 0)
})

const LOOP = `
import os, subprocess, sys, time
from pathlib import Path
import numpy as np
import grapevine

if "BROKEN" in os.environ:
    import absent
if grapevine.rank():
    subprocess.Popen(["sleep", "600"])
    (Path.home() / str(grapevine.rank())).write_text(os.environ["CUDA_VISIBLE_DEVICES"] + Path(sys.argv[1]).read_text())
swarm = grapevine.Swarm({"w": np.ones(4)}, hosts=["broken", "a:2"], flags=["--listen", "127.0.0.1:0", "--name", "run"])
while grapevine.rank() or swarm.peers < 2:
    time.sleep(0.05)
    swarm.updated(1)
grapevine.Swarm({"w": np.ones(4)}, hosts="a")
`

test("a loop's peers get a GPU each, a host's exception is shown, and a script that fails leaves no process", {
  skip: elsewhere || withoutNumpy(),
}, async (context) => {
  const hosts = new FakeHosts(context)
  const home = hosts.add('a', `${WITH_NODE}; unset CUDA_VISIBLE_DEVICES`)
  hosts.add('broken', `${WITH_NODE}; export BROKEN=1`)
  program(join(home, 'bin/nvidia-smi'), '#!/bin/sh\necho "GPU 0: A (UUID: GPU-a)"; echo "GPU 1: A (UUID: GPU-b)"\n')
  program(join(hosts.root, 'project/own/loop.py'), LOOP)
  program(join(hosts.root, 'project/given.txt'), ' given')
  const { stderr } = await python(hosts, '-m', 'own.loop', 'given.txt').catch((error: { stderr: string }) => error)
  assert.match(stderr, /host broken: .*No module named 'absent' \(give requirements=FILE.*\n( .*\n)* +import absent/)
  assert.match(stderr, /Refused: hosts= works only in a script's first Swarm/)
  assert.deepEqual(
    ['2', '3'].map((rank) => readFileSync(join(home, rank), 'utf8')),
    ['0 given', '1 given'],
  )
  await eventually('no process is left', 30_000, () => processesIn(hosts.root).length === 0)
  await assert.rejects(
    python(hosts, '-c', 'import grapevine, numpy; grapevine.Swarm({"w": numpy.ones(1)}, hosts="a")'),
    /Refused: .*a notebook/,
  )
})

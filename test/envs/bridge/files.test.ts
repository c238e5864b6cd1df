/** Which files an environment in Python is made of, who may join with which, and where its policy may be played. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { readInitialWeights } from '../../../src/saved/initial-weights.ts'
import { said } from '../../cli/fake.ts'
import { TestDaemon } from '../../support/daemon.ts'
import { createdWith, type Files, namesIn, refusalOf, withCrlf, written } from '../../support/own-files.ts'
import { scratchFolder } from '../../support/scratch.ts'
import { withoutGymnasium } from './support.ts'

const skip = withoutGymnasium()
const fixture = (name: string) => join(import.meta.dirname, 'files', name)

const COURIER: Files = Object.fromEntries(
  ['courier.py', 'tariff.py', 'stops.csv'].map((name) => [
    name,
    readFileSync(join(import.meta.dirname, '../../support/courier', name), 'utf8'),
  ]),
)

test('peers with another helper module or data file cannot join, and hear which; the same files with CRLF can', {
  skip,
}, async () => {
  const manifest = await createdWith(written(COURIER))
  const crlf = withCrlf(COURIER)
  assert.equal(await refusalOf(manifest, written({ ...crlf, 'tariff.py': `\ufeff${crlf['tariff.py']}` })), null)
  for (const [name, from, to] of [
    ['tariff.py', '0.005', '0.05'],
    ['stops.csv', '4,3', '4,2'],
  ] as const) {
    const refusal = await refusalOf(manifest, written({ ...COURIER, [name]: COURIER[name]!.replace(from, to) }))
    assert.ok(refusal?.includes(`are not the same here: ${name} differs from the run's copy;`), String(refusal))
  }
  const version = `./courier.py ${createHash('sha256').update(crlf['courier.py']!).digest('hex').slice(0, 16)}`
  const released = { ...manifest, environment: { id: manifest.environment.id, version, options: {} } }
  assert.equal(await refusalOf(released, written(COURIER)), null)
})

test('a file that an argument names may have other line endings and another name, and is named where it differs', {
  skip,
}, async () => {
  const source = readFileSync(fixture('held_out.py'), 'utf8').replace(
    'self.moves, self.fee =',
    'open(part).close(); self.moves, self.fee =',
  )
  const peer = (name: string, text: string) => {
    const file = written({ 'market.py': source, [name]: text })
    return [file, { set: [`env.part=${join(dirname(file), name)}`] }] as const
  }
  const manifest = await createdWith(...peer('prices.csv', '1\n2\n'))
  assert.equal(await refusalOf(manifest, ...peer('mine.csv', '1\r\n2\r\n')), null)
  assert.equal(await refusalOf(manifest, peer('unused.csv', '')[0], peer('elsewhere.csv', '1\n2\n')[1]), null)
  assert.match((await refusalOf(manifest, ...peer('mine.csv', '1\n3\n')))!, /mine\.csv differs from the run's copy/)
})

test('modules count wherever they are imported, and what is installed, written or only for a script does not', {
  skip,
}, async () => {
  const file = written({
    'task/world.py': `import importlib, os, pathlib, sys
import gymnasium as gym
HERE = pathlib.Path(__file__).parent
sys.dont_write_bytecode = False
sys.path += [str(HERE.parent / "common"), str(HERE / "venv" / "lib")]
import shared, installed
from parts.deep import rules
class World(gym.Env):
    observation_space, action_space = gym.spaces.Box(0, 1, (1,)), gym.spaces.Discrete(2)
    def __init__(self, part="train"):
        importlib.import_module("la" + "zy")
        (HERE / f"{part}.csv").read_text()
        with open(HERE / "world.log", "a") as log:
            log.write("created")
        (HERE / "world.log").read_text()
        (HERE / "run" / "port").read_text()
        self.model = os.path.join(HERE, "assets", "robot.xml")
    def reset(self, seed=None, options=None):
        os.close(os.open(HERE / "start.bin", os.O_RDONLY))
        return self.observation_space.low, {}
    def step(self, action):
        import later
        return self.observation_space.low, 0.0, True, False, {}
if __name__ == "__main__":
    import plots
`,
    ...Object.fromEntries(
      [
        ...['parts/__init__.py', 'parts/deep/rules.py', 'lazy.py', 'later.py', 'plots.py', 'train.csv', 'test.csv', 'start.bin'],
        ...['assets/robot.xml', 'venv/pyvenv.cfg', 'venv/lib/installed.py', 'run/identity.key', 'run/port', '../common/shared.py'],
      ].map((name) => [`task/${name}`, `# ${name}\n`]),
    ),
  })
  const manifest = await createdWith(file, { set: ['env.part=test'] })
  const modules = ['later.py', 'lazy.py', 'parts/__init__.py', 'parts/deep/rules.py', 'shared.py']
  assert.deepEqual(namesIn(manifest), ['assets/robot.xml', ...modules, 'start.bin', 'test.csv', 'world.py'])
  // A resumed run takes its arguments from the manifest, and now there is cached bytecode.
  assert.equal(await refusalOf(manifest, file, { resume: true, set: ['env.stepTimeoutMs=9000'] }), null)
})

test('envs --check prints the list as --include and --exclude correct it', { skip }, async () => {
  const file = written({ ...COURIER, 'maps/town.txt': '' })
  const { code, out } = await said(['envs', '--check', file, '--include', join(dirname(file), 'maps'), '--exclude', 'stops.csv'])
  assert.equal(code, 0, out)
  assert.match(out, /^Peers compare these files.*: courier\.py, maps\/town\.txt, tariff\.py\.$/m)
  assert.match(out, /start --env .* --include \S+maps --exclude stops\.csv\n$/)
  assert.doesNotMatch(out, /but not tariff/)
})

test('a policy is evaluated on a test split, and the difference is reported', { skip }, async (context) => {
  const env = ['--env', fixture('held_out.py')]
  const run = TestDaemon.spawn(context, ['start', ...env, '--set', 'env.part=train', '--until', 'steps=500', '--no-http'])
  assert.equal((await run.ended).code, 0)
  const { code, out, err } = await said(['eval', run.dataDir, ...env, '--set', 'env.part=test', '--episodes', '2', '--json'])
  assert.equal(code, 0, err)
  assert.deepEqual(JSON.parse(out).differences, ['option env.part is private text here and was another text in training'])
  assert.match(err, /The environment differs from training: option env\.part/)
})

test('a harder level begins with the weights and the statistics of an easier one', { skip }, async (context) => {
  const start = async (name: string, ...flags: string[]) => {
    const words = ['start', '--env', fixture('curriculum.py'), '--no-http', ...flags]
    const run = TestDaemon.spawn(context, words, { dataDir: join(scratchFolder(), name) })
    assert.equal((await run.ended).code, 0)
    return { run, ...(await readInitialWeights(run.dataDir)) }
  }
  const one = await start('one', '--set', 'env.length=10', '--until', 'steps=500')
  const two = await start(
    'two',
    '--set',
    'env.length=20',
    '--set',
    'learningRate=1e-9',
    '--init-from',
    one.run.dataDir,
    '--until',
    'steps=1',
  )
  assert.match(two.run.all('warning').find(({ code }) => code === 'init_from')!.message, /option env\.length is 20 here and was 10/)
  // PopArt rescales the critic's last layer to the returns of the new level, however low the learning rate is.
  for (const [name, { data }] of Object.entries(one.tensors).filter(([name]) => name !== 'value/kernel' && name !== 'value/bias'))
    assert.ok(
      [...data].every((value, i) => Math.abs(Number(value) - Number(two.tensors[name]!.data[i])) < 1e-4),
      name,
    )
  assert.ok(two.normalisers.at(-1)!.count > one.normalisers.at(-1)!.count)
})

/**
 * `grapevine compare --hosts` on three hosts, each a real sshd in a network namespace with one slot. Twelve runs of default PPO train on a
 * simulator whose steps block for 20 ms. Needs root and the server of OpenSSH, and takes about ten minutes.
 *
 * 1. Two of the runs are timed alone, one after the other: as commands `start` without evaluations, and as runs of `compare` with their scores.
 * 2. The whole command is timed on the hosts, from empty home folders. Its ideal time is four times that of a run of `compare` alone.
 * 3. The command runs again. After four results, host b loses its network and all its processes are killed.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { PROGRAM } from '../../src/launch/package.ts'
import { meanOf } from '../../src/util/numbers.ts'
import { NAMES } from '../../test/support/sshd.ts'
import { onSshHosts } from './measures/ssh-hosts.ts'
import { COUNT_VARIABLE } from './tasks/heating.ts'

const STEPS = 8_000
const GAMMAS = ['0.9', '0.95', '0.98', '0.99']
const SEEDS = 3
const FIRST_SEED = 1_000
const RUNS = GAMMAS.length * SEEDS

/** The runs that are timed alone. */
const ALONE = GAMMAS.slice(0, 2)

/** Host b is killed this long after the fourth result, so that it is in the middle of a run. */
const KILL_AFTER_MS = 15_000

const TASK = ['--env', './heating.ts', '--until', `steps=${STEPS}`, '--seed', String(FIRST_SEED)]

interface Timed {
  readonly seconds: number
  /** The steps of all instances of the simulator. */
  readonly steps: number
  readonly lines: readonly { readonly seconds: number; readonly text: string }[]
}

export function main(): Promise<void> {
  return onSshHosts(({ homes, ssh, before, namespaceOf }) => {
    writeFileSync(join(homes.root, 'heating.ts'), readFileSync(join(import.meta.dirname, 'tasks/heating.ts')))
    return measure(commandIn(homes.root, before, ssh), () => kill(namespaceOf('b')))
  })
}

async function measure(grapevine: ReturnType<typeof commandIn>, killHost: () => void): Promise<void> {
  const started: Timed[] = []
  for (const gamma of ALONE)
    started.push(
      await grapevine([
        'start',
        ...TASK,
        '--set',
        `gamma=${gamma}`,
        '--cores',
        '1',
        '--eval-every',
        '0',
        '--no-http',
        '--quiet',
        '--data-dir',
        gamma,
      ]),
    )
  const alone = await grapevine([
    'compare',
    ...TASK,
    '--vary',
    `gamma=${ALONE}`,
    '--seeds',
    '1',
    '--peers',
    '1',
    '--jobs',
    '1',
    '--results',
    'alone',
  ])
  const secondsAt = (pattern: RegExp): number => alone.lines.find(({ text }) => pattern.test(text))!.seconds
  const runSeconds = (secondsAt(/^2 of 2: /) - secondsAt(/^2 runs/)) / ALONE.length
  const onHosts = [
    'compare',
    ...TASK,
    '--vary',
    `gamma=${GAMMAS}`,
    '--seeds',
    String(SEEDS),
    '--hosts',
    NAMES.join(),
    '--jobs',
    '0',
    '--env-vars',
    COUNT_VARIABLE,
  ]
  const whole = await grapevine([...onHosts, '--results', 'whole'])
  const killed = await grapevine(
    [...onHosts, '--results', 'killed'],
    (text) => text.startsWith('4 of 12: ') && setTimeout(killHost, KILL_AFTER_MS),
  )

  const [startSeconds, startSteps] = [meanOf(started.map(({ seconds }) => seconds)), meanOf(started.map(({ steps }) => steps))]
  const times = (seconds: number): string => (whole.seconds / ((RUNS / NAMES.length) * seconds)).toFixed(2)
  const count = (pattern: RegExp): number => killed.lines.filter(({ text }) => pattern.test(text)).length
  console.log(`
One run alone: ${runSeconds.toFixed(1)} s with its score, and ${startSeconds.toFixed(1)} s as \`start\` without evaluations.
${RUNS} runs on ${NAMES.length} hosts: ${whole.seconds.toFixed(1)} s, which is ${times(runSeconds)} times the ideal, and ${times(startSeconds)} times that of \`start\`.
Simulator steps: ${whole.steps} in all, and ${startSteps} in one \`start\`. So the comparison adds ${(whole.steps / (RUNS * startSteps) - 1).toFixed(3)} of them.
With host b killed: ${killed.seconds.toFixed(1)} s. Runs that started again: ${count(/starts again/)}. Whole rows: ${count(/\| 3 of 3 +\|/)} of ${GAMMAS.length}.`)
}

/** Returns a function that runs `grapevine` in the folder `cwd` of the machine that `before` enters, and throws if that fails. */
function commandIn(cwd: string, before: readonly string[], ssh: string) {
  return async (words: readonly string[], onLine: (text: string) => unknown = () => undefined): Promise<Timed> => {
    const counter = join(cwd, 'steps')
    writeFileSync(counter, '')
    const env = { ...process.env, HOME: cwd, GRAPEVINE_SSH: ssh, [COUNT_VARIABLE]: counter }
    const beganAtMs = performance.now()
    const elapsed = (): number => (performance.now() - beganAtMs) / 1_000
    const child = spawn(before[0]!, [...before.slice(1), process.execPath, PROGRAM, ...words], {
      cwd,
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const lines: Timed['lines'][number][] = []
    createInterface({ input: child.stdout }).on('line', (text) => {
      lines.push({ seconds: elapsed(), text })
      console.log(`${elapsed().toFixed(1).padStart(6)} s  ${text}`)
      onLine(text)
    })
    const [code] = await once(child, 'close')
    if (code !== 0) throw new Error(`grapevine ${words.join(' ')} exited with code ${code}.`)
    return { seconds: elapsed(), steps: statSync(counter).size, lines }
  }
}

/** Like a power cut, this leaves the launcher's connection unanswered. */
function kill(namespace: string): void {
  execFileSync('ip', ['-n', namespace, 'link', 'set', 'eth0', 'down'])
  for (const pid of execFileSync('ip', ['netns', 'pids', namespace], { encoding: 'utf8' }).match(/\d+/g) ?? [])
    process.kill(Number(pid), 'SIGKILL')
}

/**
 * Counts false refusals of sound environments on a host. Each task is started with `--hosts` until the host has made steps and the launcher
 * has averaged with it, is stopped with Ctrl-C, and is then continued in the same way. A control whose reward differs on the host runs first,
 * and must be refused. Needs root and the server of OpenSSH.
 *
 *   --python PYTHON   it needs public/requirements.txt and Box2D
 *   --tasks A,B       default: those of `samples`
 */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import type { PeerStatus } from '../../src/observe/events.ts'
import { messageOf } from '../../src/util/errors.ts'
import { TestDaemon } from '../../test/support/daemon.ts'
import { onSshHosts, type SshHosts } from './measures/ssh-hosts.ts'
import { TASKS, taskFlags } from './samples.ts'

/** Launcher and host share this machine's cores, and may each start a process for every instance. */
const DEADLINE_MS = 240_000

interface Life {
  /** Why the launcher or the host did not train, or null if both did. */
  readonly failure: string | null
  /** The steps that the host has made in the run. */
  readonly hostSteps: number
  /** The codes of the launcher's warnings and notes. A host's comparison is reported there too. */
  readonly codes: readonly string[]
}

export function main(args: string[]): Promise<void> {
  const text = { type: 'string' } as const
  const { values } = parseArgs({ args, options: { python: text, tasks: text } })
  const { python = 'python3', tasks = Object.keys(TASKS).join() } = values
  return onSshHosts(async (hosts) => {
    const control = ['--env', join(import.meta.dirname, 'tasks/homesick.py'), `--set=env.python=${python}`]
    const { failure } = await live(hosts, 'control', control, 0)
    assert.match(failure ?? 'The control was not refused.', /differs on this peer/)
    console.log(`The control was refused: ${failure}`)

    const failed: string[] = []
    for (const task of tasks.split(',')) {
      const flags = taskFlags(task, python)
      const lives = [await live(hosts, task, flags, 0)]
      if (lives[0]!.failure === null) lives.push(await live(hosts, task, [...flags, '--continue'], lives[0]!.hostSteps))
      if (lives.some(({ failure }) => failure !== null)) failed.push(task)
      const outcomes = lives.map(({ failure, hostSteps }) => failure ?? `${hostSteps} steps of the host`)
      console.log(`${task.padEnd(28)} ${outcomes.join(', then ')}  ${[...new Set(lives.flatMap(({ codes }) => codes))].join(' ')}`)
    }
    console.log(`${failed.length} of ${tasks.split(',').length} tasks were refused or failed. ${failed.join(', ')}`)
  })
}

/** Runs one `start` in the data folder `name`, until the host has more than `earlierSteps`. */
async function live(
  { homes, ssh, before, context }: SshHosts,
  name: string,
  flags: readonly string[],
  earlierSteps: number,
): Promise<Life> {
  const env = { GRAPEVINE_SSH: ssh, HOME: homes.root }
  const options = { before, env, cwd: homes.root, dataDir: join(homes.root, name), stepsPerSecond: null }
  const daemon = TestDaemon.spawn(context, ['start', ...flags, '--hosts', 'a', '--seed', '1000'], options)
  const failure = await trainsWithHost(daemon, earlierSteps).then(() => null, messageOf)
  daemon.signal('SIGINT')
  const { code } = await daemon.ended
  const [whole, own] = (['summary', 'stopped'] as const).map((name) => daemon.all(name)[0]?.steps ?? 0)
  return {
    failure: failure ?? (code === 0 ? null : `exit code ${code}: ${daemon.log.at(-1)}`),
    hostSteps: whole! - own!,
    codes: [...daemon.all('warning'), ...daemon.all('note')].map(({ code }) => code),
  }
}

async function trainsWithHost(daemon: TestDaemon, earlierSteps: number): Promise<void> {
  const { state, message } = await daemon.event('host', DEADLINE_MS, ({ state }) => state !== 'copying')
  if (state !== 'running') throw new Error(message)
  const contributes = ({ peers }: PeerStatus) => peers.some(({ steps, mixes }) => (steps ?? 0) > earlierSteps && mixes > 0)
  await daemon.status(DEADLINE_MS, contributes)
}

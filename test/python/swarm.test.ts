/** Training loops in Python with NumPy alone, each with a daemon that it starts. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { scratchFolder } from '../support/scratch.ts'
import { packaged, withoutNumpy } from './support.ts'

const skip = withoutNumpy()

/** What walk.py prints. */
interface Said {
  readonly address?: string
  readonly invitation?: string
  readonly daemon?: number
  readonly refused?: string
  readonly warning?: string
  readonly alive?: boolean
  readonly w?: readonly number[]
}

/** `home`: the user's, for a loop that names no folder. */
function startLoop(context: TestContext, seed: number, address = '', { rows = 30, home = null as string | null } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'grapevine-python-'))
  const words = [String(seed), home === null ? folder : '', address, String(rows)]
  const child = spawn('python3', [join(import.meta.dirname, 'walk.py'), ...words], {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { ...packaged(), ...(home === null ? {} : { HOME: home }) },
  })
  const said: Said[] = []
  const changed = new Set<() => void>()
  createInterface({ input: child.stdout }).on('line', (line) => {
    said.push(JSON.parse(line))
    for (const look of changed) look()
  })
  const ended = once(child, 'close')
  context.after(async () => {
    child.kill('SIGKILL')
    await ended
    // Daemons leave with their loops, and write a last checkpoint.
    for (const { daemon = 0 } of said) while (daemon !== 0 && isRunning(daemon)) await sleep(50)
    rmSync(folder, { recursive: true, force: true })
  })
  return {
    /** The first thing said from now on, or before, that has it. */
    async hears<K extends keyof Said>(
      name: K,
      accept: (value: NonNullable<Said[K]>) => boolean = () => true,
    ): Promise<NonNullable<Said[K]>> {
      for (;;) {
        const found = said.find((each) => each[name] !== undefined && accept(each[name]!))
        if (found !== undefined) return found[name]!
        await new Promise<void>((resolve) => changed.add(resolve))
      }
    },
    latest: () => said.findLast(({ w }) => w !== undefined)?.w,
    rest: () => child.stdin.write('\n'),
    async kill() {
      child.kill('SIGKILL')
      await ended
    },
  }
}

function distance(a: readonly number[], b: readonly number[]): number {
  const norm = (values: readonly number[]) => Math.hypot(...values)
  return norm(a.map((value, i) => value - b[i]!)) / norm(a)
}

/** The folder that a program shares with its daemon. */
function sharedFolder(daemon: number): string {
  const words = readFileSync(`/proc/${daemon}/cmdline`, 'utf8').split('\0')
  return words[words.indexOf('--program') + 1]!
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

test('two processes with NumPy alone average, a third of another shape is refused, and a killed daemon or trainer costs nothing else', {
  skip,
}, async (context) => {
  const one = startLoop(context, 1)
  const address = await one.hears('address')
  const two = startLoop(context, 2, address)
  const stranger = startLoop(context, 3, address, { rows: 20 })
  assert.equal(await stranger.hears('refused'), 'Cannot take part in this run: network w is 30x30 there and 20x30 here.')

  process.kill(await two.hears('daemon'), 'SIGKILL')
  assert.match(await two.hears('warning'), /ended by signal 9.*; training continues alone, and finds its swarm again/)
  await two.hears('alive', (alive) => alive)

  one.rest()
  two.rest()
  const isNear = () => distance(one.latest() ?? [1], two.latest() ?? [2]) < 0.01
  await Promise.all([one.hears('w', isNear), two.hears('w', isNear)])

  const daemon = await one.hears('daemon')
  const folder = sharedFolder(daemon)
  assert.match(folder, /grapevine-/)
  await one.kill()
  while (isRunning(daemon)) await sleep(50)
  assert.ok(!existsSync(folder))
})

test('a loop that is started again with the invitation that it printed itself goes on with its run, alone or with others', {
  skip,
}, async (context) => {
  const home = scratchFolder()
  const founder = startLoop(context, 1, '', { home })
  const [address, invitation] = [await founder.hears('address'), await founder.hears('invitation')]
  const end = async (loop: typeof founder) => {
    const daemon = await loop.hears('daemon')
    await loop.kill()
    while (isRunning(daemon)) await sleep(50)
  }
  await end(founder)
  const alone = startLoop(context, 2, invitation, { home })
  assert.equal(await alone.hears('address'), address)

  const other = startLoop(context, 3, invitation, { home })
  await other.hears('address')
  await end(alone)
  const again = startLoop(context, 4, invitation, { home })
  assert.equal(await again.hears('address'), address)
  again.rest()
  await again.hears('w')
  await Promise.all([end(again), end(other)])
})

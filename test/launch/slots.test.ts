/** The queue of jobs on stand-in machines, its time left, and the files of several tasks. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { mergedTask } from '../../src/launch/slots/merged-task.ts'
import { type Connection, JobQueue, type Machine, type Outcome } from '../../src/launch/slots/queue.ts'
import { timeLeft } from '../../src/launch/slots/time-left.ts'
import type { Task } from '../../src/launch/task.ts'

type Result = Outcome<string>

/** A machine whose jobs end when the test says so. */
class Stand implements Machine<number, string>, Connection<number, string> {
  readonly name: string
  readonly slots: number
  readonly running = new Map<number, (outcome: Result) => void>()
  isLost = false
  isUnfit = false
  isUp = true
  closed = 0

  constructor(name: string, slots: number) {
    this.name = name
    this.slots = slots
  }

  async connect(): Promise<this | null> {
    this.isLost = !this.isUp
    return this.isUp ? this : null
  }

  run(job: number): Promise<Result> {
    return new Promise<Result>((end) => this.running.set(job, end)).finally(() => this.running.delete(job))
  }

  async close(): Promise<void> {
    this.closed++
    for (const end of this.running.values()) end({ failure: 'closed' })
  }

  async end(job: number, outcome: Result = { answer: 'done' }): Promise<void> {
    this.running.get(job)!(outcome)
    await turn()
  }

  async lose(isUp: boolean): Promise<void> {
    Object.assign(this, { isLost: true, isUp })
    for (const job of [...this.running.keys()]) await this.end(job, { lost: 'it is gone' })
  }
}

async function queueOf(jobs: number, ...machines: Stand[]) {
  const ended: string[] = []
  const leaving = new AbortController()
  const listener = {
    slots: () => undefined,
    began: () => undefined,
    ended: (job: number, name: string, outcome: Result) => void ended.push(`${job} ${name} ${Object.values(outcome)}`),
  }
  const over = new JobQueue([...Array(jobs).keys()], listener, { sleep: async () => undefined }).run(machines, leaving.signal)
  await turn()
  return { ended, over, leaving }
}

test('each job takes the next free slot, and a failure stops no other', async () => {
  const [a, b] = [new Stand('a', 2), new Stand('b', 1)]
  const { ended, over } = await queueOf(5, a, b)
  await b.end(2, { failure: 'broken' })
  await b.end(3)
  for (const [machine, job] of [
    [a, 1],
    [b, 4],
    [a, 0],
  ] as const)
    await machine.end(job)
  await over
  assert.deepEqual(ended, ['2 b broken', '3 b done', '1 a done', '4 b done', '0 a done'])
  assert.ok(a.closed > 0 && b.closed > 0)
})

test('the job of a lost machine goes to a slot that was already idle', async () => {
  const [a, b] = [new Stand('a', 1), new Stand('b', 1)]
  const { ended, over } = await queueOf(2, a, b)
  await a.end(0)
  await b.lose(false)
  await a.end(1)
  await over
  assert.deepEqual(ended, ['0 a done', '1 b it is gone', '1 a done'])
})

test('a machine that comes back is used again, and a job that it keeps losing fails', async () => {
  const a = new Stand('a', 1)
  const { ended, over } = await queueOf(2, a)
  for (let i = 0; i < 3; i++) await a.lose(true)
  await a.end(1)
  await over
  assert.deepEqual(ended.slice(2), ['0 a it was cut off 3 times, last because it is gone', '1 a done'])
})

test('the queue ends when its only machine is unfit', async () => {
  const a = new Stand('a', 1)
  const { ended, over } = await queueOf(2, a)
  a.isUnfit = true
  await a.lose(true)
  await over
  assert.deepEqual(ended, ['0 a it is gone'])
})

test('an abort ends the running jobs, which do not count as failed', async () => {
  const a = new Stand('a', 2)
  const { ended, over, leaving } = await queueOf(4, a)
  await a.end(0)
  leaving.abort()
  await over
  assert.deepEqual([ended, a.running.size], [['0 a done'], 0])
})

test('the time left follows the slots and the duration of each kind', () => {
  const finished = [
    { kind: 'ppo', seconds: 10 },
    { kind: 'sac', seconds: 40 },
  ]
  const running = [
    { kind: 'sac', seconds: 25 },
    { kind: 'ppo', seconds: 5 },
  ]
  // The slots are free in 15 and 5 s. SAC then takes the second until 45 s, and both PPO runs the first until 35 s.
  assert.equal(timeLeft({ finished, running, waiting: ['sac', 'ppo', 'ppo'], slots: 2 }), 45)
  assert.equal(timeLeft({ finished: [], running: [{ kind: 'ppo', seconds: 10, projected: 40 }], waiting: ['sac'], slots: 1 }), 70)
  assert.equal(timeLeft({ finished: [], running, waiting: [], slots: 2 }), null)
})

test('the files of all tasks keep their places relative to the working directory', () => {
  const taskIn = (cwd: string, ...names: string[]) =>
    ({ paths: new Map(names.map((name) => [name, `/${name}`])), layout: { cwd, importRoots: [cwd] } }) as unknown as Task
  const { paths, layout } = mergedTask([taskIn('', 'env.py', 'mild.csv'), taskIn('project', 'project/env.py', 'data/cold.csv')])
  assert.deepEqual([...paths.keys()], ['project/env.py', 'project/mild.csv', 'data/cold.csv'])
  assert.deepEqual([layout.cwd, layout.importRoots], ['project', ['project']])
})

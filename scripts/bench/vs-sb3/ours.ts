/** Our side: a run in a process of its own, so that what a fresh process pays for compiling counts. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { evaluatorFor } from '../../../src/learn/evaluate/replica-evaluation.ts'
import { createLearner } from '../../../src/learn/learner.ts'
import type { LearnerSettings } from '../../../src/ports/learner-settings.ts'
import { replicaOf, type TrainPlan, train } from '../learn/train.ts'
import type { Cost } from './python.ts'

/** In a second, in /proc: the same on every Linux. */
const CLOCK_TICKS = 100

/** Episodes behind the return of a timed run. */
export const EPISODES = 100

/** `steps` steps after the first `from`. */
export interface SpeedPlan {
  readonly kind: 'speed'
  readonly settings: LearnerSettings
  readonly from: number
  readonly steps: number
  /** Steps, among those that are timed, whose policy is evaluated afterwards with sampled actions; absent: none is. */
  readonly evaluateAt?: number
}

export type Plan = { readonly kind: 'train'; readonly plan: TrainPlan } | SpeedPlan

/** A cost, and for a `SpeedPlan` what was done for it. */
export interface Work extends Cost {
  readonly updates?: number
  readonly returnMean?: number
}

/** Runs `plan` in a child process; null where training never sustained the threshold. */
export async function runInChild(plan: Plan): Promise<Work | null> {
  const child: ChildProcess = fork(process.argv[1]!, ['vs-sb3', '--child'])
  const exit = once(child, 'exit')
  let result: Work | null | undefined
  child.once('message', (message) => {
    result = message as Work | null
  })
  child.send(plan)
  const [code] = await exit
  if (result === undefined) throw new Error(`A process of ours left with ${code} before it had a result.`)
  return result
}

/** The child's side: one plan comes, one result goes. */
export async function serveOne(): Promise<void> {
  const [plan] = (await once(process, 'message')) as [Plan]
  const result = plan.kind === 'train' ? (await train(plan.plan)).sustained : await speed(plan)
  process.send!(result, () => process.disconnect())
}

async function speed({ settings, from, steps, evaluateAt }: SpeedPlan): Promise<Work> {
  const learner = await createLearner(settings)
  const learnUntil = (end: number): void => {
    while (learner.steps < end) learner.update()
  }
  learnUntil(from)
  const [first, updates] = [learner.steps, learner.updates]
  const cpu = cpuSeconds()
  const beginMs = performance.now()
  learnUntil(evaluateAt ?? 0)
  const replica = evaluateAt === undefined ? null : replicaOf(learner)
  learnUntil(first + steps)
  const cost = { cpuSeconds: cpuSeconds() - cpu, seconds: (performance.now() - beginMs) / 1000 }
  const work = { steps: learner.steps - first, updates: learner.updates - updates, ...cost }
  learner.dispose()
  if (replica === null) return work
  const evaluator = await evaluatorFor(settings)
  const { mean } = evaluator.evaluate(replica, { episodes: EPISODES, deterministic: false, seed: 0 })
  evaluator.dispose()
  return { ...work, returnMean: mean }
}

/** Of this process and, where /proc tells, of its children, which step environments of Python. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  const processes = existsSync('/proc/self/stat') ? readdirSync('/proc').filter((name) => /^\d+$/.test(name)) : []
  return processes.reduce((sum, id) => sum + childSeconds(id), (user + system) / 1e6)
}

/** 0 for a process that is no child of this one, or gone. */
function childSeconds(id: string): number {
  try {
    // After the name in brackets: state, parent, and from the twelfth field on user and system time.
    const fields = readFileSync(`/proc/${id}/stat`, 'latin1').split(') ').at(-1)!.split(' ')
    return Number(fields[1]) === process.pid ? (Number(fields[11]) + Number(fields[12])) / CLOCK_TICKS : 0
  } catch {
    return 0
  }
}

/** Wall time of real daemons from their first step until the threshold is sustained. The creator stores replicas, which are evaluated after the run. */

import { readdirSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { planHere } from '../../../src/cli/compare/task.ts'
import { evaluatorFor } from '../../../src/sim/compare/cell.ts'
import { Sustained } from '../../../src/sim/compare/sustained.ts'
import { mean } from '../runner/statistics.ts'
import type { Result, Run } from '../runner/study.ts'
import { type DaemonRun, withDaemons } from './daemons.ts'
import { type RecordedReplica, recordedReplica } from './recorder.ts'
import { cellOf } from './simulated.ts'

/** Milliseconds between two looks at the creator: until its first step, and afterwards, when looking would take its time. */
const FIRST_LOOK_MS = 50
const LOOK_MS = 500

/** The time for which the machine's cores have been idle, as the mean over them. */
const idleMs = () => mean(cpus().map(({ times }) => times.idle))

export type WallTimeRun = DaemonRun & Run<'algo' | 'steps' | 'evalEvery' | 'episodes' | 'threshold'>

export async function wallTime(run: WallTimeRun): Promise<Result> {
  const flags = { algo: run.algo, 'eval-every': String(Math.ceil(run.evalEvery)), ...run.flags }
  const launcher = join(import.meta.dirname, 'recorder.ts')
  const { replicas, beganMs, ...figures } = await withDaemons({ ...run, flags, launcher }, async (all) => {
    const [creator] = all
    while ((await creator.status()).steps === 0) await sleep(FIRST_LOOK_MS)
    const [beganMs, mainSeconds, idleBefore] = [Date.now(), creator.mainThreadSeconds(), idleMs()]
    let steps = 0
    while (steps < run.steps) {
      await sleep(LOOK_MS)
      steps = mean(await Promise.all(all.map(async (daemon) => (await daemon.status()).steps)))
    }
    const tookMs = Date.now() - beganMs
    const { returnMean, counters, group, rounds } = await creator.status()
    const { groupIterations = 0, groupWaitMs = 0 } = counters
    const { groupAllReduces = 0, groupFirstMs = 0, groupLaterMs = 0, groupAheadMs = 0 } = counters
    const figures = {
      ...{
        stepsPerSecond: (1_000 * steps) / tookMs,
        allSeconds: (tookMs * run.steps) / steps / 1_000,
        trainingReturn: returnMean ?? Number.NaN,
      },
      ...{ groupIterations, waiting: groupWaitMs / tookMs },
      busy: 1 - (idleMs() - idleBefore) / tookMs,
      members: (group ?? rounds)?.peers ?? 1,
      collectingAhead: groupAheadMs / tookMs,
      // The first all-reduce of an iteration also waits for the slowest rollout.
      firstAllReduceMs: groupFirstMs / groupIterations,
      laterAllReduceMs: groupLaterMs / (groupAllReduces - groupIterations),
      mainThread: (1_000 * (creator.mainThreadSeconds() - mainSeconds)) / tookMs,
    }
    return { replicas: await recordedReplicas(creator.dataDir), beganMs, ...figures }
  })
  return { figures: { ...(await judged(run, replicas, beganMs)), ...figures } }
}

export function recordedReplicas(dataDir: string): Promise<RecordedReplica[]> {
  // The newest may be half written.
  const length = readdirSync(dataDir).filter((name) => name.startsWith('replica-')).length - 1
  return Promise.all(Array.from({ length }, (_, i) => recordedReplica(dataDir, i)))
}

/** The seconds from `beganMs` until the replicas sustain the threshold, and the return of the last replica. */
async function judged(run: WallTimeRun, replicas: readonly RecordedReplica[], beganMs: number): Promise<Result['figures']> {
  const { listen: _, ...ofRun } = run.flags
  const plan = await planHere(cellOf({ ...run, flags: ofRun }))
  const evaluate = await evaluatorFor(plan, cellOf(run))
  const returns = new Sustained(plan.threshold)
  const reachedMs = replicas.find((replica, index) => returns.add(index, evaluate(replica, index)))?.atMs ?? Infinity
  const finalReturn = replicas.length === 0 ? Number.NaN : evaluate(replicas.at(-1)!, replicas.length - 1)
  return { seconds: (reachedMs - beganMs) / 1_000, finalReturn }
}

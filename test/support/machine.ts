/** Learners with a plan that the test chooses. */
import { sumOf } from '../../src/learn/algorithms/reducing.ts'
import { createLearner } from '../../src/learn/learner.ts'
import { sizerOf } from '../../src/learn/machine/run-sizes.ts'
import type { ShardLink } from '../../src/learn/shards/link.ts'
import { restoreFields, saveFields } from '../../src/learn/state.ts'
import { planRun } from '../../src/peer/joining/create.ts'
import { learnerSettings } from '../../src/peer/run/run.ts'
import type { Part } from '../../src/ports/group.ts'
import type { Division } from '../../src/ports/learner.ts'
import type { LearnerSettings } from '../../src/ports/learner-settings.ts'
import type { MachineUse } from '../../src/ports/machine.ts'
import type { NewRun } from '../../src/settings/new-run.ts'
import { resolveSettings } from '../../src/settings/settings.ts'
import { seededRandom } from '../../src/util/random.ts'

export function machineOf(plan: Partial<MachineUse> & Pick<MachineUse, 'environments'>): MachineUse {
  const shown = { cores: 2, usedCores: 2, rollout: 0, minibatch: 0, fragment: 0, reason: 'cores', step: null, summary: '' } as const
  return { ...shown, shards: 1, workers: plan.shards ?? 1, widening: 1, threads: 1, ...plan }
}

/** The settings of a learner in the run that these flags create. */
export function settingsOfFlags(flags: Record<string, unknown>, peer = 'peer 0'): LearnerSettings {
  const settings = resolveSettings({ command: 'start', addresses: [], flags, file: null, randomSeed: 1 })
  return learnerSettings(planRun((settings.run as { newRun: NewRun }).newRun, seededRandom(1), 'peer'), settings, peer, true)
}

export function inShards(
  settings: LearnerSettings,
  shards: number,
  environments = Number(settings.algorithm.hyperparameters.environments),
) {
  return { ...settings, machine: machineOf({ shards, environments }) }
}

/** A peer's shards in this thread, where `iterate` makes their first iteration without shared memory. */
export async function inlineShards(settings: LearnerSettings, division: Division | null = null) {
  const { shards, environments } = settings.machine!
  const make = (_: unknown, rank: number) => createLearner(settings, undefined, undefined, undefined, undefined, { rank } as ShardLink)
  const cores = await Promise.all(Array.from({ length: shards }, make))
  const sizer = sizerOf(settings)
  sizer.division = division
  sizer.setAgents(cores[0]!.description.group!.steps / environments / sizer.run.fragment)
  const iterate = () => {
    const state = saveFields((fields) => cores[0]!.member!.commonState(fields))
    for (const { member } of cores) restoreFields(state, (fields) => member!.commonState(fields))
    const assignment = { sizes: sizer.alone(), share: 1, scheduleAt: 0, rateFactor: 1, inGroup: false, needsMore: true }
    const works = cores.map(({ member }, rank) => member!.iterate({ ...assignment, rank }))
    for (let parts = works.map((work) => work.next().value); parts[0];) {
      const total = sumOf(parts as Part[], parts[0])
      parts = works.map((work) => work.next(total).value)
    }
  }
  return { cores, iterate }
}

const SIZE = ['environments=16', 'rolloutLength=16']
export const SMALL_PPO = [...SIZE, 'batchSize=128', 'epochs=2']
export const SMALL_RUNS = {
  'the adaptive PPO': { env: 'Pendulum-v1', algo: 'ppo', preset: 'modern', set: SMALL_PPO },
  'PPO that standardises each minibatch': { env: 'Acrobot-v1', algo: 'ppo', set: SMALL_PPO },
  'PPO with a convolution': { env: 'MinAtar/Breakout-v0', algo: 'ppo', set: [...SMALL_PPO, 'layers=8'] },
  'PPO in a game with masks': { env: 'ConnectFour-v0', algo: 'ppo', set: [...SMALL_PPO, 'layers=8'] },
  'PPO with several agents': { env: 'Spread-v0', algo: 'ppo', set: [...SIZE, 'batchSize=384', 'epochs=2'] },
  A2C: { env: 'CartPole-v1', algo: 'a2c', set: [...SIZE, 'normaliseAdvantages=true'] },
}

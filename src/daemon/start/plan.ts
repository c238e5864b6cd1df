/** The first step of a start. It completes the settings with all that can be known before the data folder is opened. */

import { ENGINES } from '../../engines/capabilities.ts'
import type { Rehearsal } from '../../envs/rehearsal/rehearsal.ts'
import { withOwnNetwork } from '../../peer/joining/create.ts'
import { tryNetwork } from '../../platform/node/preflight/preflight.ts'
import type { PeerSettings } from '../../settings/settings.ts'
import { systemClock } from '../../util/system-clock.ts'
import { configureNative } from '../../util/tensorflow-installation.ts'
import type { DaemonOverrides } from '../contract.ts'
import { EvalEnv } from '../eval-env/eval-env.ts'
import { TrainingFiles } from '../files/training-files.ts'
import { withInitialPolicy } from '../initial-policy.ts'
import { whileChecking } from '../peer-indices.ts'
import { meetAtRendezvous } from '../process/rendezvous.ts'
import { withSurvey } from '../surveyed.ts'
import type { Starting } from './starting.ts'

export interface Plan {
  /** The files that the environment writes while it trains. */
  readonly files: TrainingFiles
  readonly evalEnv: EvalEnv
  /** The sample of a new run's environment. */
  readonly rehearsed: Rehearsal['sample']
}

/** Rehearses a new run's environment unless the owner has done so, loads the evaluation environment, and meets the peers of a cluster job. */
export async function plan(starting: Starting): Promise<Plan> {
  const { settings: given, overrides, life, warn, signal } = starting
  if (ENGINES[given.engine].backends) configureNative(given)
  const planned = 'newRun' in given.run ? await withNewRunPlanned(given, overrides) : given
  const newRun = 'newRun' in planned.run ? planned.run.newRun : null
  const files = new TrainingFiles()
  if (newRun !== null) files.find(newRun.environment, newRun.environmentOptions, planned.modules)
  const evalEnv = await EvalEnv.load(planned)
  starting.settings = await meetAtRendezvous(planned, { clock: systemClock, closers: life.closers, warn, signal })
  return { files, evalEnv, rehearsed: newRun?.survey?.sample }
}

async function withNewRunPlanned(given: PeerSettings, { doing }: DaemonOverrides): Promise<PeerSettings> {
  const surveyed = await whileChecking(given, () => withSurvey(given, doing, true))
  return withOwnNetwork(await withInitialPolicy(surveyed), tryNetwork)
}

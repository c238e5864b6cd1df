import type { IndexClaim } from '../daemon/index-claim.ts'
import { earlyNumbered } from '../daemon/peer-indices.ts'
import { withoutTrials } from '../envs/contract/options/trials.ts'
import { mayProbe } from '../envs/host/grants.ts'
import { declareSingle } from '../envs/host/life/single.ts'
import { needsTyping } from '../envs/identity/arguments/arguments.ts'
import { namedSource } from '../envs/identity/source.ts'
import { keepCopiesIn } from '../envs/python/file-copies.ts'
import { startTemplate } from '../envs/python/life/template.ts'
import { isKnownTask } from '../envs/python/tasks/choose.ts'
import { timeDescribedTasks } from '../envs/python/tasks/description.ts'
import { ownEnvironment, untriedEnvironment } from '../platform/node/preflight/own-environment.ts'
import { loadRehearsalAhead } from '../platform/node/preflight/preflight.ts'
import { LOADING, slowPlays } from '../platform/node/preflight/stage.ts'
import type { OwnModule } from '../ports/learner-settings.ts'
import { earlyOptions, givesOneInstance, parsable } from '../settings/assignments.ts'
import { told } from '../settings/faults.ts'
import { GrapevineError } from '../util/errors.ts'
import { parsedJson } from '../util/json.ts'
import { prepareDaemon } from './ahead.ts'
import type { Given } from './given.ts'
import type { Io } from './io.ts'

interface Loading {
  /** True if the command creates a run, unless it continues a stored one. */
  readonly creates: boolean
  readonly isDryRun: boolean
  /** Holds the numbers of `{index}` for the instances that are created before the daemon starts. */
  readonly checks: IndexClaim
  readonly io: Io
  readonly doing: (sentence: string) => void
}

export interface Loaded {
  /** The custom environment. Null if the environment is built in, or could not be loaded, which is then among the faults. */
  readonly own: { readonly id?: string; readonly module: OwnModule } | null
  /** The modules that the daemon must load. */
  readonly modules: readonly OwnModule[]
  /**
   * Rethrows the error of a check, unless this is a host whose numbers for `{index}` are in use. Its check then borrows others, for which
   * there may be no simulator or file, so its peer makes the check instead.
   */
  readonly unlessBorrowed: (error: unknown) => ReturnType<typeof untriedEnvironment>
}

export async function loadEnvironment(given: Given, loading: Loading): Promise<Loaded> {
  const { merged, sets, stored, faults } = given
  const { creates, checks, io, doing } = loading
  const { env, 'run-options': ofLauncher } = merged
  const options = earlyOptions(parsable(sets), env)
  if (typeof env === 'string' && namedSource(env) !== null) doing('Loading and checking the environment.')
  declareLimits(given)
  if (typeof env === 'string' && namedSource(env)?.inPython) await startPython(env, options.python, given, loading)

  // A peer that joins or resumes does not know the run's options yet. Only a host's check is told them by its launcher.
  const ofRun = typeof ofLauncher === 'string' ? withoutTrials({ ...Object(parsedJson(ofLauncher)), ...options }) : null
  await checks.forChecks(earlyNumbered(merged, sets, ofRun ?? options, io.env, stored?.id))
  const unlessBorrowed = (error: unknown) => {
    if (ofRun === null || checks.first === 0 || !(error instanceof GrapevineError && error.code === 'environment_module')) throw error
    return untriedEnvironment(env)
  }
  const loaded =
    creates || ofRun !== null
      ? ownEnvironment(env, ofRun ?? options, creates, { rehearses: creates, run: stored?.environment })
      : untriedEnvironment(env)
  const progress = slowPlays(String(env), doing)
  progress.doing(LOADING)
  const own = await loaded
    .catch(unlessBorrowed)
    .catch(told(faults, ['env']))
    .finally(progress.end)
  // A plain Gymnasium id is not listed as a custom module, because other peers can create that environment from its id alone.
  const modules = own === null || (creates && isKnownTask(own.module) && !needsTyping(options)) ? [] : [own.module]
  return { own, modules, unlessBorrowed }
}

/** Tells this process, before it creates an instance, whether only one may exist, and where to keep copies of the files that it may empty. */
function declareLimits({ merged, sets, stored, dataDir }: Given): void {
  const ofLauncher = merged['run-single']
  if (typeof ofLauncher === 'string') declareSingle(Object(parsedJson(ofLauncher)))
  else declareSingle(stored?.single ?? (givesOneInstance(sets) ? {} : null))
  timeDescribedTasks()
  if (dataDir !== undefined) keepCopiesIn(dataDir)
}

/** The daemon's modules load while the Python process from which the workers are forked (the template) imports its packages. */
async function startPython(env: string, python: unknown, { merged }: Given, { creates, isDryRun }: Loading): Promise<void> {
  startTemplate(python, merged['eval-env'] === undefined ? env : undefined)
  if (creates && mayProbe()) loadRehearsalAhead(env)
  if (!isDryRun) await prepareDaemon(null)
}
